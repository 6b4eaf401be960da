// Runs before each test file.
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { STOP_SIGNALS } from '../../src/system/signals.js';
import { IS_UNCACHED_RUN } from './cached-crypto.js';
import './equality.js';

// The tests of the cryptography compute everything. The choice is in the environment, so that child processes follow it.
const isCryptoTest = /test[\\/]crypto[\\/]/.test(expect.getState().testPath!);
process.env.CONCORDAT_TEST_CACHE = isCryptoTest || IS_UNCACHED_RUN ? '' : process.env.CONCORDAT_TEST_RUN;

// The processes that tests start can run on another Node.js than the tests do. .ci/run gives the reason.
if (process.env.CONCORDAT_TEST_NODE) {
  process.execPath = process.env.CONCORDAT_TEST_NODE;
  // `fork` would pass on this worker's options, which that version may refuse.
  process.execArgv = [];
}

// The processes that tests start get V8's settings for tests too.
const preload = `--require ${JSON.stringify(join(import.meta.dirname, 'apply-v8-flags.cjs'))}`;
const { NODE_OPTIONS = '' } = process.env;
if (!NODE_OPTIONS.includes(preload)) process.env.NODE_OPTIONS = `${NODE_OPTIONS} ${preload}`;

// A command that writes files handles stop signals until its process exits, and many tests run commands inside the worker.
// Vitest ends a worker with SIGTERM, so a remaining handler would print "stopped by SIGTERM" for a command that finished long ago.
const initialHandlers = STOP_SIGNALS.flatMap(([signal]) => process.listeners(signal));
afterAll(() => {
  for (const [signal] of STOP_SIGNALS)
    for (const handler of process.listeners(signal))
      if (!initialHandlers.includes(handler)) process.off(signal, handler);
});
