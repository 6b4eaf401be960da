import { RoundRobinQueue } from '../../consortium/machine/round-robin-queue.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import { type OprfJob, type OprfJobResult, runOprfJob } from '../../protocol/bank/oprf/effects.js';
import { facility } from '../../system/platform.js';
import { builtProgram, Thread } from '../../system/thread.js';
import { nextTurn } from '../../system/time.js';
import { oprfHostError } from './types.js';

interface JobReply {
  readonly result: OprfJobResult;
  readonly backend: string;
}

let localGroup: Promise<Ristretto> | undefined;

/** Loads the group for the jobs that run on the caller's thread. */
export const groupLoader = facility(() => {
  localGroup ??= loadRistretto();
  return localGroup;
});

/**
 * A pool of threads for OPRF arithmetic, started on demand. Waiting jobs are served round-robin by bank. The
 * pool does not limit how many jobs wait: the OPRF client and server do.
 */
export class OprfJobPool {
  /** The name of the group implementation that ran the last job. */
  backend: string | null = null;
  readonly #waiting = new RoundRobinQueue<() => void>();
  readonly #all: Thread[] = [];
  readonly #idle: Thread[] = [];
  #running = 0;
  #isClosed = false;

  /** @param limit the maximum number of threads; with 0, jobs run on the caller's thread */
  constructor(private readonly limit: number) {}

  get threads(): number {
    return this.#all.length;
  }

  /**
   * Runs a job on behalf of a bank.
   * @throws `OPRF_THREAD_FAILED` if a thread dies or the pool is closed
   */
  async run(bank: number, job: OprfJob): Promise<OprfJobResult> {
    if (this.#running < Math.max(1, this.limit)) this.#running++;
    else await new Promise<void>((resume) => this.#waiting.add(bank, resume));
    try {
      if (this.#isClosed) throw oprfHostError('OPRF_THREAD_FAILED', 'the threads were stopped');
      const { result, backend } = await (this.limit > 0 ? this.#runInThread(job) : runLocally(job));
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

  async #runInThread(job: OprfJob): Promise<JobReply> {
    const thread = this.#idle.pop() ?? new Thread(builtProgram('node/oprf/worker.js'), { execArgv: [] });
    if (!this.#all.includes(thread)) this.#all.push(thread);
    const reply = await thread.request<JobReply>(job).catch((error) => {
      throw oprfHostError('OPRF_THREAD_FAILED', `a thread ended: ${error}`);
    });
    this.#idle.push(thread);
    return reply;
  }
}

async function runLocally(job: OprfJob): Promise<JobReply> {
  const group = await groupLoader()();
  await nextTurn();
  return { result: runOprfJob(group, job), backend: group.name };
}
