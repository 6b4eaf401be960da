/** Commands and calls that run in this process, each with its own clock, and that can die at a write. */

import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { fileCalls } from '../../../src/system/files.js';
import { findSubstitutesWith, type Substitutes } from '../../../src/system/platform.js';
import { type TimeSource, timeSource } from '../../../src/system/time.js';

/** The point at which a process dies. */
export interface Kill {
  /** Returns whether the process dies after it has written these files. */
  isDue(files: readonly string[]): boolean;
  /** Whether it lives until its next write, and still delivers all that it has published. */
  readonly isLate: boolean;
}

/** The calls by which a whole file gets its name. */
const NAMING_CALLS = ['linkSync', 'renameSync'];
/** The factor by which polls are faster. Deadlines follow the monotonic clock, and are not affected. */
const POLL_SPEED = 4;

const substitutes = new AsyncLocalStorage<Substitutes>();

/** One run of a command or a call. */
export class MortalProcess<T> {
  readonly files: string[] = [];
  readonly ended: Promise<T>;
  hasEnded = false;
  isDead = false;
  /** Whether its clock races, so that it soon stops waiting for a bank that is down. */
  isImpatient = false;
  #clockOffset = 0;

  constructor(
    work: () => Promise<T>,
    private readonly kill?: Kill,
  ) {
    const real = timeSource();
    const time: TimeSource = {
      ...real,
      monotonicTime: () => {
        if (this.isImpatient) this.#clockOffset += 1000;
        return real.monotonicTime() + this.#clockOffset;
      },
      startTimer: (milliseconds, callback) => real.startTimer(milliseconds / POLL_SPEED, callback),
    };
    const files = new Proxy(fs, {
      get: (_, name: string) =>
        typeof fs[name as keyof typeof fs] === 'function'
          ? (...args: unknown[]) => this.#call(name, args)
          : fs[name as keyof typeof fs],
    });

    findSubstitutesWith(() => substitutes.getStore());
    const own = new Map<() => unknown, unknown>([
      [timeSource, time],
      [fileCalls, files],
    ]);
    this.ended = substitutes.run(own, work).finally(() => {
      this.hasEnded = true;
    });
  }

  /** Stops tracking processes, which would slow down the later tests of this worker. */
  static uninstall(): void {
    substitutes.disable();
  }

  #call(name: string, args: unknown[]): unknown {
    const isNaming = NAMING_CALLS.includes(name);
    if (isNaming && this.kill?.isLate && this.kill.isDue(this.files)) this.isDead = true;
    if (this.isDead && name !== 'closeSync') throw new Error('killed');

    const result = (fs[name as keyof typeof fs] as (...args: unknown[]) => unknown)(...args);
    if (!isNaming) return result;
    this.files.push(String(args[1]));
    if (this.kill?.isLate === false && this.kill.isDue(this.files)) {
      this.isDead = true;
      this.#clockOffset += 60_000;
      this.isImpatient = true;
    }
    return result;
  }
}
