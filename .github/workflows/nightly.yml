name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  campaign:
    name: Campaign (${{ matrix.campaign }})
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { campaign: epochs, seeds: 1000 }
          - { campaign: consensus, seeds: 20000 }
          - { campaign: decisions, seeds: 5000 }
          - { campaign: budget, seeds: 5000 }
          - { campaign: linear, seeds: 1000 }
          - { campaign: pbft, seeds: 1000 }
          - { campaign: raft, seeds: 1000 }
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 24, cache: npm }
      - run: npm ci
      # Each night takes seeds that no earlier night has used. A failure prints the command that repeats it.
      - run: |
          first=$((1000000 + GITHUB_RUN_NUMBER * SEEDS))
          npm run campaign -- "$CAMPAIGN" --seeds "$first..$((first + SEEDS - 1))"
        env:
          CAMPAIGN: ${{ matrix.campaign }}
          SEEDS: ${{ matrix.seeds }}

  fuzz:
    name: Fuzzing
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: node tools/run.mjs test/protocol/fuzz/main.ts --seed "$GITHUB_RUN_NUMBER"
      - run: node tools/run.mjs test/protocol/fuzz/main.ts --seed "$GITHUB_RUN_NUMBER" --route sharing

  mutation:
    name: Mutation tests
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm run mutation
