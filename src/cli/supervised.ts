import { Worker } from 'node:worker_threads';
import { failureLine } from '../report/terminal/failure.js';
import { STOP_SIGNALS, StopGate, stoppedAfterWriting } from '../system/signals.js';
import { progressOn } from './progress.js';

/** What the thread of a command is told of the process that it is in. */
export interface Surroundings {
  readonly args: readonly string[];
  readonly phase: Int32Array<SharedArrayBuffer>;
  /** Whether standard output is a terminal. */
  readonly isTerminal: boolean;
}

/** Between two looks at how long it has been. */
const TICK_MS = 1000;

/**
 * Runs a command in a thread of its own. An epoch is one long computation, in which no signal is heard and no line on the
 * terminal changes; here this thread does both.
 *
 * @returns the exit code
 */
export async function supervised(args: readonly string[]): Promise<number> {
  const phase = new StopGate();
  const progress = progressOn(process.stderr);
  const surroundings: Surroundings = {
    args,
    phase: phase.shared,
    isTerminal: process.stdout.isTTY === true,
  };
  const worker = new Worker(new URL('./worker.js', import.meta.url), {
    workerData: surroundings,
    stdout: true,
    stderr: true,
  });
  // Read at once, whether or not somebody takes it: a thread whose output waits does not end.
  for (const name of ['stdout', 'stderr'] as const)
    worker[name].on('data', (chunk: Buffer) => {
      progress.clear();
      process[name].write(chunk);
    });
  worker.on('message', (text: string | null) => (text === null ? progress.clear() : progress.show(text)));
  // A command that says nothing of itself is still seen to work.
  progress.show('starting');
  const ticking = setInterval(progress.tick, TICK_MS);

  let late: (typeof STOP_SIGNALS)[number] | null = null;
  for (const each of STOP_SIGNALS)
    process.on(each[0], () => {
      if (!phase.tryStop()) {
        late = each;
        return;
      }
      progress.clear();
      process.stderr.write(`concordat: stopped by ${each[0]}, nothing was written\n`);
      process.exit(each[1]);
    });

  let failure: unknown = null;
  worker.on('error', (error) => {
    failure = error;
  });
  const code = await new Promise<number>((done) => worker.on('exit', done));
  clearInterval(ticking);
  progress.clear();
  if (failure !== null) return failed(failure);
  return late === null ? code : stopped(late);
}

function failed(error: unknown): number {
  const isFull = error instanceof Error && 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY';
  const line = isFull
    ? 'out of memory; NODE_OPTIONS=--max-old-space-size=N gives it N megabytes'
    : failureLine(error);
  process.stderr.write(`concordat: ${line}\n`);
  return isFull ? 2 : 1;
}

function stopped([signal, code]: (typeof STOP_SIGNALS)[number]): number {
  process.stderr.write(stoppedAfterWriting(signal));
  return code;
}
