import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import { type OprfJob, type OprfJobResult, runOprfJob } from '../../protocol/oprf/effects.js';
import { RoundRobinQueue } from './round-robin-queue.js';
import { oprfHostError } from './types.js';

/** The built one, also where this file is run from its source. */
const PROGRAM = new URL('../../../dist/node/oprf/worker.js', import.meta.url);

interface Done {
  readonly result: OprfJobResult;
  readonly backend: string;
}

let ownGroup: Promise<Ristretto> | undefined;

/** Threads for the arithmetic of tags, started when there is work for them. What waits is bounded by the machines that ask. */
export class OprfJobPool {
  backend: string | null = null;
  readonly #waiting = new RoundRobinQueue<() => void>();
  readonly #all: Worker[] = [];
  readonly #idle: Worker[] = [];
  #running = 0;
  #isClosed = false;

  /** @param limit 0 for the caller's own thread */
  constructor(private readonly limit: number) {}

  get threads(): number {
    return this.#all.length;
  }

  /** @param bank for whom @throws `OPRF_THREAD_FAILED`, also once it is closed */
  async run(bank: number, job: OprfJob): Promise<OprfJobResult> {
    if (this.#running < Math.max(1, this.limit)) this.#running++;
    else await new Promise<void>((go) => this.#waiting.add(bank, go));
    try {
      if (this.#isClosed) throw oprfHostError('OPRF_THREAD_FAILED', 'the threads were ended');
      const { result, backend } = await (this.limit > 0 ? this.#inThread(job) : here(job));
      this.backend = backend;
      return result;
    } finally {
      if (this.#waiting.isEmpty) this.#running--;
      else this.#waiting.take()();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#all.map((thread) => thread.terminate()));
  }

  #inThread(job: OprfJob): Promise<Done> {
    const thread = this.#idle.pop() ?? new Worker(PROGRAM, { execArgv: [] });
    if (!this.#all.includes(thread)) this.#all.push(thread);
    return new Promise((resolve, reject) => {
      const failed = (why: unknown) => reject(oprfHostError('OPRF_THREAD_FAILED', `a thread ended: ${why}`));
      thread.on('error', failed).on('exit', failed);
      thread.once('message', (done: Done) => {
        this.#idle.push(thread.off('error', failed).off('exit', failed));
        resolve(done);
      });
      thread.postMessage(job);
    });
  }
}

async function here(job: OprfJob): Promise<Done> {
  ownGroup ??= loadRistretto();
  const group = await setImmediate(await ownGroup);
  return { result: runOprfJob(group, job), backend: group.name };
}
