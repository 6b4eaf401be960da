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

  unicode-halt:
    name: Recovery from the previous release's Unicode halt
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # Real nodes run on these two versions, whose Unicode tables differ.
      - uses: actions/setup-node@v4
        with: { node-version: 22.13.0 }
      - run: echo "OLDER_UNICODE_NODE=$(command -v node)" >>"$GITHUB_ENV"
      - uses: actions/setup-node@v4
        with: { node-version: 20.20.2, cache: npm }
      - run: npm ci
      - run: npx vitest run --project=long unicode-halt
        env:
          # The test fails, instead of being skipped, if the history lacks the previous release.
          CONCORDAT_TEST_STRICT: 1
