// Gives a running process the settings of the tests. A Node.js process that inherits a test's environment loads this file first.
const { setFlagsFromString } = require('node:v8');
const { isMainThread } = require('node:worker_threads');
const { V8_FLAGS } = require('./v8-flags.cjs');

// The settings hold for all threads of a process.
if (isMainThread) {
  // Node.js can use the bytecode of its own modules only until the settings change.
  for (const name of ['crypto', 'tls', 'http', 'http2', 'zlib', 'child_process', 'os'])
    require(`node:${name}`);
  setFlagsFromString(V8_FLAGS.join(' '));
}
