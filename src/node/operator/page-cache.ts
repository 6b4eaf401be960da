/** Keeps what the operator page shows of an epoch, because each open page asks for it every second. */

import { sleep } from '../../system/time.js';

/** The number of epochs that are cached. Each open page needs the newest and a chosen one. */
const MAX_EPOCHS = 8;
/** The longest that a page waits. Its script takes a node that is slow to answer for a dead one. */
const PAGE_WAIT_MS = 1000;

/** Returns the result of some work, or null if it takes longer than a page waits. */
export async function withinPageWait<T>(work: Promise<T>): Promise<T | null> {
  const waiting = new AbortController();
  try {
    return await Promise.race([work, sleep(PAGE_WAIT_MS, waiting.signal).then(() => null)]);
  } finally {
    waiting.abort();
  }
}

/** The values that were read last, by epoch. */
export class PageCache<T> {
  readonly #byEpoch = new Map<number, Promise<T>>();

  constructor(private readonly read: (epoch: number) => Promise<T>) {}

  /**
   * Returns an epoch's value, or null while it is still being read. After a failed read has been reported, the
   * next call tries again.
   */
  async get(epoch: number): Promise<T | null> {
    try {
      return await withinPageWait(this.whenRead(epoch));
    } catch (error) {
      this.forget(epoch);
      throw error;
    }
  }

  /** Returns an epoch's value, however long that takes. */
  whenRead(epoch: number): Promise<T> {
    const value = this.#byEpoch.get(epoch) ?? this.read(epoch);
    // A map keeps the order of insertion, so its first entry is the one that was used longest ago.
    this.#byEpoch.delete(epoch);
    this.#byEpoch.set(epoch, value);
    const [oldest] = this.#byEpoch.keys();
    if (this.#byEpoch.size > MAX_EPOCHS) this.#byEpoch.delete(oldest!);
    return value;
  }

  /** Makes the next call for an epoch read it again. */
  forget(epoch: number): void {
    this.#byEpoch.delete(epoch);
  }
}
