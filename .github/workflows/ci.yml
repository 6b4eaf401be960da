name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

env:
  # These slow tests read files or compare bytes, and need nothing that only Linux has.
  PORTABLE_TESTS: >-
    test/conformance/generator/files.slow.test.ts
    test/formats/encodings.slow.test.ts
    test/cli/history-account.slow.test.ts
    test/cli/result-limits.slow.test.ts
    test/cli/verify-retired-keys.slow.test.ts
    test/node/records/unreadable-exports.slow.test.ts
    test/sources/inference-advice.slow.test.ts
    test/sources/layout/titles.slow.test.ts
    test/sources/readers/bank-statements/lost-details.slow.test.ts
    test/sources/table/group-watch.slow.test.ts
    test/testing/handles.slow.test.ts
    test/testing/key-cache.slow.test.ts
  # A test that lacks its vectors, a package or the previous release fails, instead of being skipped.
  # A release runs this workflow too.
  CONCORDAT_TEST_STRICT: 1

jobs:
  lint:
    name: Lint, types and documentation
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm run lint
      - run: npm run typecheck
      - run: npm run docs
      - run: node tools/ci-packages/install.mjs
      # This time the calls of Temporal's packages are checked against their real types.
      - run: npm run typecheck
      - run: node tools/check-package.mjs

  check:
    name: Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24, 26]
    # In this image .ci/run is root, so it installs PostgreSQL, SoftHSM, Chromium and Firefox itself.
    # Each job compares its Node.js with the same Deno and Bun, and skips the versions that the other jobs test.
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v6
        with: { fetch-depth: 0 }
      # The upgrade tests build the previous release from the history, so the job fails without it.
      # Git must be told to trust the checkout, which belongs to another user than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Real nodes run on these two versions, whose Unicode tables differ.
      - uses: actions/setup-node@v6
        with: { node-version: 22.13.0 }
      - run: echo "OLDER_UNICODE_NODE=$(command -v node)" >>"$GITHUB_ENV"
      - uses: actions/setup-node@v6
        with: { node-version: 20.20.2 }
      - run: echo "NEWER_UNICODE_NODE=$(command -v node)" >>"$GITHUB_ENV"
      # Everything else runs on the image's own Node.js. The script fetches the vectors and installs tools/ci-packages.
      - run: PATH="/usr/local/bin:$PATH" .ci/run --tests-only

  # .ci/run needs Debian, so of the slow tests these jobs run only those of PORTABLE_TESTS.
  macos:
    name: macOS
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm start
      - run: node tools/vectors/fetch.mjs
      - run: npm test && npx vitest run $PORTABLE_TESTS
        env:
          # The default folder lies behind a symbolic link, so a path in it has two spellings.
          TMPDIR: ${{ runner.temp }}

  windows:
    name: Windows
    runs-on: windows-latest
    timeout-minutes: 45
    defaults:
      run: { shell: bash }
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: npm start
      - run: node tools/vectors/fetch.mjs
      - run: npm test && npx vitest run $PORTABLE_TESTS
      - run: node tools/platforms/analyst-on-windows.mjs
      - run: node tools/platforms/two-nodes.mjs
      - run: npm run docs
