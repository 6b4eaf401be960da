/**
 * Child processes, for code that may loop, crash or exhaust memory: decoders of binary files, and snarkjs.
 * The parent sends requests over a pipe and the child replies to each. The child can be limited in time and
 * memory, and never outlives its parent. It runs as the same user, so the parent is protected from its
 * failures but not from an exploit.
 */

import { type ChildProcess, fork, type Serializable } from 'node:child_process';
import { on } from 'node:events';
import { Thread } from './thread.js';

/** The number of trailing characters of a child's standard error that are kept. */
const MAX_STDERR = 1000;

/** The reason why a child process no longer replies. */
export type SubprocessEnd =
  | { readonly type: 'not-started'; readonly message: string }
  /** `status` is the exit code or the signal. The watchdog kills with `SIGKILL`. */
  | { readonly type: 'exited'; readonly status: number | string; readonly stderr: string }
  | { readonly type: 'timeout' }
  | { readonly type: 'closed' };

/** The outcome of a request to a child process. */
export type SubprocessResult<Reply> = { readonly type: 'reply'; readonly reply: Reply } | SubprocessEnd;

/** The parent's handle on a child process. The child's program calls {@link connectToParent}. */
export class Subprocess<Request extends Serializable, Reply> {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  #end: SubprocessEnd | null = null;
  #settle = (_: SubprocessResult<Reply>): void => {};

  /** @param env the child's whole environment; by default it inherits this one */
  constructor(program: URL, env: NodeJS.ProcessEnv = process.env) {
    this.#child = fork(program, {
      execArgv: [],
      env,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let stderr = '';
    this.#child.stderr?.on('data', (chunk) => {
      stderr = `${stderr}${chunk}`.slice(-MAX_STDERR);
    });
    this.#child.on('message', (reply) => this.#settle({ type: 'reply', reply: reply as Reply }));
    this.#exited = new Promise((resolve) => {
      this.#child.on('error', ({ message }) => resolve(this.#fail({ type: 'not-started', message })));
      this.#child.on('close', (code, signal) =>
        resolve(this.#fail({ type: 'exited', status: signal ?? code!, stderr })),
      );
    });
  }

  /**
   * Sends a request and waits for the reply, or for the reason why none will come. Never rejects. Only one
   * call may be pending.
   * @param timeoutMs the time after which the child is killed if it has not replied; unlimited by default
   */
  async request(request: Request, timeoutMs?: number): Promise<SubprocessResult<Reply>> {
    if (this.#end) return this.#end;
    const expire = (): void => {
      this.#fail({ type: 'timeout' });
      void this.close();
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs);
    return new Promise<SubprocessResult<Reply>>((resolve) => {
      this.#settle = resolve;
      // If the request cannot be sent, the child's exit gives the reason.
      if (this.#child.connected) this.#child.send(request, () => {});
    }).finally(() => clearTimeout(timer));
  }

  /** Kills the child, and waits until it has ended. */
  close(): Promise<void> {
    this.#fail({ type: 'closed' });
    this.#child.kill('SIGKILL');
    return this.#exited;
  }

  #fail(end: SubprocessEnd): void {
    this.#end ??= end;
    this.#settle(this.#end);
  }
}

/**
 * Returns the child's end of the pipe. Call it before the program first awaits anything, so that it misses no
 * request.
 */
export function connectToParent<Reply>(): { next<Request>(): Promise<Request>; reply(reply: Reply): void } {
  const messages = on(process, 'message');
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  return {
    next: async () => (await messages.next()).value[0],
    reply: (reply) => void process.send!(reply),
  };
}

const WATCHDOG = `
  const { workerData: { maxBytes, parent }, parentPort } = require('node:worker_threads');
  const check = () => {
    if (process.memoryUsage.rss() > maxBytes || process.ppid !== parent) process.kill(process.pid, 'SIGKILL');
  };
  check();
  setInterval(check, 25);
  parentPort.postMessage('watching');`;

/**
 * Starts a thread that kills this process if its resident memory exceeds `maxBytes` or its parent exits. A
 * timer would not do, because runaway code blocks timers. A heap limit would not cover buffers and native
 * code.
 */
export async function startWatchdog(maxBytes = Number.POSITIVE_INFINITY): Promise<void> {
  await new Thread(WATCHDOG, { workerData: { maxBytes, parent: process.ppid } }).receive();
}
