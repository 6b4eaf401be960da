/**
 * V8's settings for the processes of tests, which affect only their cost. By default V8 counts on idle cores for collecting and
 * compiling, and a test run has none. An unknown setting is an error, so some are only for the versions that have them.
 */
exports.V8_FLAGS = [
  '--no-parallel-scavenge',
  '--no-flush-bytecode',
  '--no-allocation-site-pretenuring',
  '--no-turbo-loop-peeling',
  ...(process.version.startsWith('v20.') ? ['--interrupt-budget=400000'] : []),
];

/** The settings for long computations, which allocate many short-lived objects and byte arrays. V8 reads them only at its start. */
exports.HEAP_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  // Otherwise every 64 MB of new byte arrays make V8 collect the whole heap, however large that is.
  ...(process.version.startsWith('v24.') ? ['--external-memory-accounted-in-global-limit'] : []),
];
