/**
 * The signals that a process with a bank's keys ignores, and those that commands defer while they write their
 * output.
 */

import { isMainThread, workerData } from 'node:worker_threads';

/** The signals that ask a process to stop, each with the exit code that a shell reports for it. */
export const STOP_SIGNALS = [
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const;

const ignore = (): void => {};

/** Replaces the default action of a signal by nothing. The program's own listeners still receive it. */
export function ignoreSignal(signal: NodeJS.Signals): void {
  if (!process.listeners(signal).includes(ignore)) process.on(signal, ignore);
}

/**
 * Makes one of Concordat's own processes ignore both signals with which log rotation asks a program to reopen
 * its files. By default SIGUSR2 ends the process, and SIGUSR1 opens the debugger.
 */
export function ignoreUserSignals(): void {
  ignoreSignal('SIGUSR1');
  ignoreSignal('SIGUSR2');
  const isDebugged = [...process.execArgv, process.env.NODE_OPTIONS].join().includes('--inspect');
  if (isDebugged || !process.features.inspector) return;
  // The signal may have arrived while the program was loading.
  const inspector = process.getBuiltinModule('node:inspector');
  if (inspector.url()) inspector.close();
}

/**
 * Decides the race between a stop signal and the start of writing. The thread that runs a command and the
 * thread that receives signals share one number, and whichever changes it first wins: either the command is
 * stopped, or its output is written in full.
 */
export class StopGate {
  static readonly #RUNNING = 0;
  static readonly #WRITING = 1;
  static readonly #STOPPED = 2;

  constructor(readonly shared = new Int32Array(new SharedArrayBuffer(4))) {}

  /** Marks the command as stopped. Returns false if it has already begun to write. */
  tryStop(): boolean {
    return (
      Atomics.compareExchange(this.shared, 0, StopGate.#RUNNING, StopGate.#STOPPED) !== StopGate.#WRITING
    );
  }

  /**
   * Marks the command as writing. If it was stopped first, this blocks forever, because the process is about
   * to exit.
   */
  beginWriting(): void {
    if (Atomics.compareExchange(this.shared, 0, StopGate.#RUNNING, StopGate.#WRITING) === StopGate.#STOPPED) {
      Atomics.wait(this.shared, 0, StopGate.#STOPPED);
    }
  }
}

/** Returns the message that a command prints on exit if it received a stop signal while it was writing. */
export const stoppedAfterWriting = (signal: string): string =>
  `concordat: stopped by ${signal} after the output was written whole\n`;

let isDeferring = false;

/**
 * Defers stop signals until the files being written are in place. Before this call, a signal ends the command
 * at once with nothing written. On the main thread a deferred signal exits the process, so only commands may
 * call this.
 * @param farewell returns the message to print on exit; the first call decides
 */
export function deferSignals(farewell = stoppedAfterWriting): void {
  if (isDeferring) return;
  isDeferring = true;
  if (!isMainThread) {
    const { phase } = (workerData ?? {}) as { phase?: Int32Array<SharedArrayBuffer> };
    if (phase) new StopGate(phase).beginWriting();
    return;
  }
  // Writing is synchronous, so the event loop delivers a signal only after it.
  for (const [signal, code] of STOP_SIGNALS) {
    process.once(signal, () => {
      process.stderr.write(farewell(signal));
      process.exit(code);
    });
  }
  // A pending signal does not keep the event loop alive, so the loop gets one more turn in which to deliver
  // it.
  process.once('beforeExit', () => setImmediate(() => {}));
}
