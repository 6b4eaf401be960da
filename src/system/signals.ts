import { isMainThread, workerData } from 'node:worker_threads';

/** Signals that ask a command to stop, with the exit code that a shell gives to what ended by them. */
export const STOP_SIGNALS = [
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const;

/**
 * How far a command is, as signals that ask to stop need to know it: one number that the thread in which it runs and the one
 * that hears signals share. Whoever changes it first decides: either it is stopped, or its output is written whole.
 */
export class StopGate {
  static readonly #RUNNING = 0;
  static readonly #WRITING = 1;
  static readonly #STOPPED = 2;

  constructor(readonly shared = new Int32Array(new SharedArrayBuffer(4))) {}

  /** Stops a command that has not begun to write; false when it has. */
  tryStop(): boolean {
    return (
      Atomics.compareExchange(this.shared, 0, StopGate.#RUNNING, StopGate.#STOPPED) !== StopGate.#WRITING
    );
  }

  /** To be called before the first file is written. It never returns in a command that is stopped: its process is about to end. */
  beginWriting(): void {
    if (Atomics.compareExchange(this.shared, 0, StopGate.#RUNNING, StopGate.#WRITING) === StopGate.#STOPPED)
      Atomics.wait(this.shared, 0, StopGate.#STOPPED);
  }
}

/** What a command that was stopped while it wrote says at its end. */
export const stoppedAfterWriting = (signal: string): string =>
  `concordat: stopped by ${signal} after the output was written whole\n`;

let isDeferring = false;

/**
 * From here on signals that ask to stop wait until the files that are being written are in place. Before, they end the command
 * at once, and nothing has been written.
 * @param farewell what is said then, for a command of the main thread that is not done with its first files; the first call decides
 */
export function deferSignals(farewell = stoppedAfterWriting): void {
  if (isDeferring) return;
  isDeferring = true;
  if (!isMainThread) {
    const { phase } = (workerData ?? {}) as { phase?: Int32Array<SharedArrayBuffer> };
    if (phase) new StopGate(phase).beginWriting();
    return;
  }
  // Writing does not return to the loop that hears signals: they are heard after it.
  for (const [signal, code] of STOP_SIGNALS)
    process.once(signal, () => {
      process.stderr.write(farewell(signal));
      process.exit(code);
    });
}
