#!/usr/bin/env bash
# With Stryker 9.6.1 and vitest 4.1.12, a mutant that makes a test file's `beforeAll` throw is reported as "Survived", although
# vitest fails on it. The file's tests are skipped, and Stryker counts only failed tests. Mutation scores come out too low for
# code that fixtures use, so check such survivors by hand.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init --yes >/dev/null
npm install --no-audit --no-fund --silent --ignore-scripts \
  @stryker-mutator/core@9.6.1 @stryker-mutator/vitest-runner@9.6.1 vitest@4.1.12
echo 'export function isReady() { return true; }' > ready.mjs
cat > ready.test.mjs <<'JS'
import { beforeAll, expect, it } from 'vitest';
import { isReady } from './ready.mjs';

beforeAll(() => {
  if (!isReady()) throw new Error('not ready');
});
it('is ready', () => expect(isReady()).toBe(true));
JS
echo '{ "testRunner": "vitest", "mutate": ["ready.mjs"], "reporters": ["json"], "concurrency": 1 }' > stryker.conf.json
npx stryker run >/dev/null
status="$(node -p '
  const { mutants } = require("./reports/mutation/mutation.json").files["ready.mjs"];
  mutants.find(({ replacement }) => replacement === "false").status')"

echo 'export function isReady() { return false; }' > ready.mjs
if npx vitest run >/dev/null 2>&1; then vitest=passes; else vitest=fails; fi
echo "with 'return false', vitest $vitest and Stryker reports $status"
if [ "$vitest $status" != 'fails Survived' ]; then
  echo 'this has changed' >&2
  exit 1
fi
