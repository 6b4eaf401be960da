import { BATCH_WINDOW, type BatchIdentity } from '../operations/operation.js';

/** One bank's window, as of the last entry that this replica has executed. */
interface BankWindow {
  /** The bank's highest executed batch number. */
  last: number;
  /** Recent numbers that are known to be used, each at its remainder modulo `BATCH_WINDOW`. */
  readonly used: number[];
}

/**
 * Tracks the batch numbers that each bank may submit: those less than `BATCH_WINDOW` below its highest
 * executed number, and those up to `BATCH_WINDOW` above. An honest client never leaves that window. Without
 * both bounds a bank could fill the leader's pool, give the followers one more batch, and have the leader
 * deposed for dropping it.
 *
 * This is a cache of the store, which spares most batches a lookup.
 */
export class BatchWindows {
  readonly #windows = new Map<number, BankWindow>();

  /**
   * Returns `new` for an unused number in the window, `ahead` for one above it, `used` for one that is
   * executed or expired, and `unknown` if only the store can tell.
   */
  placeOf({ bank, number }: BatchIdentity): 'new' | 'ahead' | 'used' | 'unknown' {
    const window = this.#windows.get(bank);
    if (!window) return 'unknown';
    if (number > window.last) return number > window.last + BATCH_WINDOW ? 'ahead' : 'new';
    const isUsed = number <= window.last - BATCH_WINDOW || window.used[number % BATCH_WINDOW] === number;
    return isUsed ? 'used' : 'unknown';
  }

  /** Records a bank's highest executed number, as the store reports it. */
  locate(bank: number, last: number): void {
    if (!this.#windows.has(bank)) this.#windows.set(bank, { last, used: [] });
  }

  /** Moves a bank's window for an executed batch. Returns the numbers that have fallen out of the window. */
  advance({ bank, number }: BatchIdentity): number[] {
    const window = this.#windows.get(bank);
    if (!window || number <= window.last) return [];
    // A Byzantine leader can order any number of its own bank, so the window may jump by more than its width.
    const length = Math.min(number - window.last, 2 * BATCH_WINDOW);
    const lowest = window.last - BATCH_WINDOW + 1;
    window.last = number;
    return Array.from({ length }, (_, i) => lowest + i);
  }

  /** Records that a number is executed or expired. */
  markUsed(batch: BatchIdentity): void {
    const window = this.#windows.get(batch.bank);
    if (window && this.placeOf(batch) === 'unknown') window.used[batch.number % BATCH_WINDOW] = batch.number;
  }

  /** Forgets all windows, because the state has been replaced. */
  clear(): void {
    this.#windows.clear();
  }
}
