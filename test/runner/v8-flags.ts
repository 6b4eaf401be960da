/**
 * V8's settings for the processes of tests, which affect only their cost. By default V8 counts on idle cores for collecting and
 * compiling, and a test run has none. Every supported version of Node.js must know each setting.
 */
export const V8_FLAGS: readonly string[] = [
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--no-allocation-site-pretenuring',
  '--no-turbo-loop-peeling',
  // Later versions of Node.js lack this setting.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=400000'] : []),
];
