/**
 * Worker threads, for trusted code that would block the event loop: OPRF arithmetic
 * and long commands. Code that may crash or exhaust memory runs in a `Subprocess` instead.
 */

import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/**
 * Returns the URL of a compiled script in this package's `dist` folder, even if the caller runs from the
 * TypeScript sources.
 */
export const builtProgram = (path: string): URL =>
  new URL(`dist/${path}`, pathToFileURL(createRequire(import.meta.url).resolve('concordat/package.json')));

/** The way in which a thread ended. */
export interface ThreadExit {
  readonly code: number;
  /** The uncaught error that ended the thread, or null. */
  readonly error: unknown;
}

/** A worker thread whose replies and exit can be awaited. */
export class Thread {
  readonly worker: Worker;
  /** Resolves when the thread has ended. Never rejects. */
  readonly exited: Promise<ThreadExit>;
  #exit: ThreadExit | null = null;
  #onExit = (): void => {};

  /** @param program the URL of a module, or the source text of a CommonJS script */
  constructor(program: URL | string, options: WorkerOptions = {}) {
    this.worker = new Worker(program, { ...options, eval: typeof program === 'string' });
    let error: unknown = null;
    this.worker.on('error', (thrown) => {
      error = thrown;
    });
    this.exited = new Promise((resolve) =>
      this.worker.on('exit', (code) => {
        this.#exit = { code, error };
        this.#onExit();
        resolve(this.#exit);
      }),
    );
  }

  /**
   * Waits for the thread's next message. Only one call may be pending.
   * @throws the thread's uncaught error, or an `Error` if it ends without one
   */
  receive<Reply>(): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.#onExit = () => reject(this.#exit!.error ?? new Error('it was stopped'));
      if (this.#exit) this.#onExit();
      else this.worker.once('message', resolve);
    });
  }

  /**
   * Sends a message and waits for the reply, like {@link Thread.receive}. The thread's program must not await
   * at its top level, because Deno drops the messages that arrive meanwhile.
   */
  request<Reply>(message: unknown): Promise<Reply> {
    this.worker.postMessage(message);
    return this.receive();
  }

  /** Stops the thread at once, and waits until it has ended. */
  async terminate(): Promise<void> {
    await this.worker.terminate();
  }
}
