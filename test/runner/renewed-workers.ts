// A worker's heap grows with every file that it runs, and each full collection marks all of it. Some files that allocate many byte
// arrays take over twice as long in an old worker as in a new one. A new worker must load and optimise the sources again, though.
import { ForksPoolWorker, type PoolRunnerInitializer, type WorkerRequest } from 'vitest/node';

const NAME = 'renewed-forks';
const FILES_PER_WORKER = 60;

class RenewedWorker extends ForksPoolWorker {
  override readonly name = NAME;
  #files = 0;

  override send(message: WorkerRequest): void {
    if (message.type === 'run') this.#files++;
    super.send(message);
  }

  /** Tells vitest whether this worker may take another file of its project. */
  canReuse(): boolean {
    return this.#files < FILES_PER_WORKER;
  }
}

/** Vitest's pool of processes, except that a process is replaced after a number of files. */
export const renewedWorkers: PoolRunnerInitializer = {
  name: NAME,
  createPoolWorker: (options) => new RenewedWorker(options),
};
