/** Keeps SIGUSR1 from opening the debugger in a program that has a bank's keys. */

import { isMainThread } from 'node:worker_threads';
import { facility } from './platform.js';
import { ignoreSignal } from './signals.js';

/** The script with which a worker thread makes the main thread ignore SIGUSR1, once for all workers. */
const IGNORE_IN_MAIN_THREAD = `{
  const mark = Symbol.for('concordat.ignoresSIGUSR1');
  if (!process.listeners('SIGUSR1').some((listener) => listener[mark])) {
    process.on('SIGUSR1', Object.assign(() => {}, { [mark]: true }));
  }
}`;

let hasAskedMainThread = false;

/** Ignores SIGUSR1 in the process of the calling code. A simulated process has no signals. */
export const debugSignalGuard = facility((): void => {
  if (process.platform === 'win32') return;
  if (isMainThread) ignoreSignal('SIGUSR1');
  else if (!hasAskedMainThread) askMainThread();
});

/**
 * Only the main thread can listen for signals, and it may not have loaded this library. An inspector session
 * within the process runs a script there, and opens no port.
 */
function askMainThread(): void {
  hasAskedMainThread = true;
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)();
    session.connectToMainThread();
    session.post('Runtime.evaluate', { expression: IGNORE_IN_MAIN_THREAD });
    session.disconnect();
  } catch {
    // This runtime has no such sessions, or forbids them. Node.js then has no debugger either.
  }
}

/**
 * Keeps SIGUSR1, which log rotation often sends, from opening the debugger of Node.js. Any local user could
 * read keys and records through it. This lasts until the process ends, because records stay in memory after a
 * bank has closed, and because removing the last listener would make the signal fatal. `--inspect` and
 * `inspector.open()` still work.
 */
export const ignoreDebugSignal = (): void => debugSignalGuard()();
