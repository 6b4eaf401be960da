import { execFileSync, spawnSync } from 'node:child_process';

/**
 * Returns V8's settings for the processes of tests, which affect only their cost. By default V8 counts on idle cores for collecting and
 * compiling, and a test run has none. Every supported version of Node.js must know each setting.
 */
const flagsFor = (version: string): readonly string[] => [
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--no-allocation-site-pretenuring',
  '--no-turbo-loop-peeling',
  // Later versions of Node.js lack this setting.
  ...(version.startsWith('v20.') ? ['--interrupt-budget=400000'] : []),
];

/** The settings for the Node.js that runs this process. */
export const V8_FLAGS = flagsFor(process.version);

/** Returns the settings for the processes that a test starts, to which setup.ts may give another Node.js. */
export const childV8Flags = (): readonly string[] =>
  flagsFor(execFileSync(process.execPath, ['--version'], { encoding: 'utf8' }));

/** Runs a program that only computes, and returns its output. The Node.js and the settings of the tests are the cheapest for that. */
export const computeInChild = (args: readonly string[], cwd?: string) =>
  spawnSync(process.argv[0]!, [...V8_FLAGS, '--max-semi-space-size=64', ...args], { cwd, encoding: 'utf8' });
