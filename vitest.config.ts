import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { defineConfig } from 'vitest/config';
import { withCachedCrypto } from './test/runner/cached-crypto.js';
import { withPlainExports } from './test/runner/plain-exports.js';
import { LongestFirstSequencer } from './test/runner/sequencer.js';
import { V8_FLAGS } from './test/runner/v8-flags.js';
import { SLOW_FILES } from './test/slow-files.js';

const TESTS = ['test/**/*.test.ts'];
const FILES = readdirSync(join(import.meta.dirname, 'test'), { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name.replaceAll(sep, '/')}`)
  .filter((file) => file.endsWith('.test.ts'));
/** The files that each npm script leaves to the other. Any other way to start vitest finds all files. */
const LEFT_OUT_BY: Readonly<Record<string, readonly string[]>> = {
  test: SLOW_FILES,
  'test:slow': FILES.filter((file) => !SLOW_FILES.includes(file)),
};
const LEFT_OUT = LEFT_OUT_BY[process.env.npm_lifecycle_event ?? ''] ?? [];
/**
 * In a shared process a replacement comes too late, or stays, by which file happened to run there before. A helper of tests
 * must therefore never replace a module. `vi.spyOn` on a module's export is undone after each file, and needs no process.
 */
const REPLACING = FILES.filter((file) =>
  /\bvi\.(mock|doMock|resetModules|stubGlobal|useFakeTimers)\(/.test(
    readFileSync(join(import.meta.dirname, file), 'utf8'),
  ),
);
/** Replace modules, or watch what a module does when it is first loaded: each needs a process of its own. */
const ALONE = [
  ...REPLACING,
  'test/host/pkcs11/*.test.ts',
  'test/node/features.test.ts',
  'test/matching/node/features.test.ts',
];

export default defineConfig({
  plugins: [
    {
      name: 'faster-modules',
      transform(source, path) {
        const code = withPlainExports(withCachedCrypto(source, path) ?? source, path);
        // Appended code moves no line, so the source map stays valid.
        return code === source ? null : { code, map: null };
      },
    },
  ],
  test: {
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
    globalSetup: ['test/runner/global-setup.ts'],
    setupFiles: ['test/runner/setup.ts', 'test/seeded.ts'],
    sequence: { sequencer: LongestFirstSequencer },
    pool: 'forks',
    // Tests of real nodes often wait for a timer, and a third worker keeps two cores busy meanwhile.
    maxWorkers: process.env.npm_lifecycle_event === 'test:slow' ? 3 : 2,
    // Built files need no transformation.
    server: { deps: { external: [/\/dist\/cli\//] } },
    // Simulations allocate many short-lived objects, which a larger young generation collects less often.
    execArgv: [
      '--min-semi-space-size=64',
      '--max-semi-space-size=64',
      '--initial-old-space-size=512',
      ...V8_FLAGS,
    ],
    projects: [
      {
        extends: true,
        test: { name: 'shared', include: TESTS, exclude: [...LEFT_OUT, ...ALONE], isolate: false },
      },
      { extends: true, test: { name: 'alone', include: ALONE, exclude: [...LEFT_OUT] } },
    ],
    // `npm run coverage` runs all tests. Code that runs only in child processes or in a browser is not counted as covered.
    coverage: {
      provider: 'v8',
      include: ['src/**/*.ts'],
      reporter: ['text-summary', 'html', 'json-summary'],
      reportOnFailure: true,
      thresholds: { 'src/crypto/**': { lines: 95, branches: 95 } },
    },
  },
});
