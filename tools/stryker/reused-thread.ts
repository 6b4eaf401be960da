// Vitest starts a thread and loads all modules again for every run, which costs far more than the unit tests of one fault.
// Stryker switches most faults on at run time, so those runs can share one thread and its modules.
import {
  type PoolOptions,
  type PoolRunnerInitializer,
  ThreadsPoolWorker,
  type WorkerRequest,
} from 'vitest/node';

type Listener = (message: unknown) => void;

/** The thread that outlives the runs. */
let shared: ThreadsPoolWorker | undefined;

/** One run's use of the shared thread. It confirms the requests to start again and to stop without passing them on. */
class ReusedThread extends ThreadsPoolWorker {
  readonly #isFirst = !shared;
  readonly #thread: ThreadsPoolWorker;
  readonly #listeners: [event: string, listener: Listener][] = [];

  constructor(private readonly options: PoolOptions) {
    super(options);
    shared ??= new ThreadsPoolWorker(options);
    this.#thread = shared;
  }

  override async start(): Promise<void> {
    if (this.#isFirst) await this.#thread.start();
  }

  override async stop(): Promise<void> {
    for (const [event, listener] of this.#listeners) this.off(event, listener);
  }

  override on(event: string, listener: Listener): void {
    this.#listeners.push([event, listener]);
    this.#thread.on(event, listener);
  }

  override off(event: string, listener: Listener): void {
    this.#thread.off(event, listener);
  }

  override send(request: WorkerRequest): void {
    if (request.type === 'stop') this.#confirm('stopped');
    else if (request.type === 'start' && !this.#isFirst) this.#confirm('started');
    else if (request.type === 'run') {
      // The configuration names the tests to run, and a thread otherwise receives it only when it starts.
      const context = { ...request.context, config: this.options.project.serializedConfig };
      this.#thread.send({ ...request, context });
    } else this.#thread.send(request);
  }

  #confirm(type: string): void {
    for (const [event, listener] of this.#listeners)
      if (event === 'message') listener({ type, __vitest_worker_response__: true });
  }
}

/** A pool that reuses one thread, except for faults that take effect while a module is loaded. */
export const reusedThread: PoolRunnerInitializer = {
  name: 'reused-thread',
  createPoolWorker(options) {
    const { mutantActivation } = options.project.getProvidedContext() as { mutantActivation?: string };
    return mutantActivation === 'runtime' ? new ReusedThread(options) : new ThreadsPoolWorker(options);
  },
};
