import { startTimer } from '../system/time.js';

/** A source of timers on a monotonic clock. The clocks of different banks need not agree. */
export interface Clock {
  /** Calls `callback` once after the delay. Returns a function that cancels the timer. */
  after(milliseconds: number, callback: () => void): () => void;
}

/** The timers of the node's computer. They keep the process alive until the node is closed. */
export const nodeClock: Clock = { after: startTimer };

/** A set of named timers, as the protocol's state machines request them. */
export class Timers {
  readonly #cancels = new Map<string, () => void>();

  constructor(private readonly clock: Clock) {}

  /** Starts the timer with this id, replacing an earlier one. A null delay cancels it. */
  set(id: string, after: number | null, onExpiry: () => void): void {
    this.#cancels.get(id)?.();
    this.#cancels.delete(id);
    if (after === null) return;
    const cancel = this.clock.after(after, () => {
      this.#cancels.delete(id);
      onExpiry();
    });
    this.#cancels.set(id, cancel);
  }

  /** Cancels all timers. */
  clear(): void {
    for (const cancel of this.#cancels.values()) cancel();
    this.#cancels.clear();
  }
}
