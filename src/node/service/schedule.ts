import { Cron } from 'croner';

/**
 * Returns the earliest time, on the monotonic clock, for repeating work that began at `start` and has just
 * ended. The interval is at least ten times the work's duration, so repeated work takes at most a tenth of
 * the time, however expensive a peer or a file makes it.
 */
export const nextAttemptAt = (start: number, minIntervalMs = 1000): number =>
  start + Math.max(minIntervalMs, 10 * (performance.now() - start));

/**
 * The tolerated clock skew. If the last epoch's scheduled time is further in the future than this, it is
 * taken for a clock error, and does not hold back the schedule.
 */
const MAX_SKEW_MS = 3_600_000;

/**
 * Tracks which scheduled time is due, on a wall clock that may jump. Missed times collapse into the latest
 * one. A time is not requested again if banks with faster clocks have already run its epoch. All times are
 * Unix milliseconds.
 */
export class Schedule {
  readonly #cron: Cron | null;
  #due = 0;
  #next: number;
  #lastChecked: number;

  /** @param since the time after which scheduled times still call for an epoch */
  constructor(
    { cron, timezone }: { readonly cron?: string | undefined; readonly timezone: string },
    since: number,
  ) {
    this.#cron = cron === undefined ? null : new Cron(cron, { timezone });
    this.#lastChecked = since;
    this.#next = this.#after(since);
  }

  /** The next scheduled time, or infinity if there is none. */
  get next(): number {
    return this.#next;
  }

  /**
   * Returns the scheduled time for which this bank requests an epoch, or 0 for none.
   * @param served the latest scheduled time for which an epoch has already begun
   */
  due(now: number, served: number): number {
    if (now >= this.#next) this.#due = this.#latest(now);
    if (now >= this.#next || now < this.#lastChecked) this.#next = this.#after(now);
    this.#lastChecked = now;
    if (this.#due > now || (this.#due <= served && served <= now + MAX_SKEW_MS)) this.#due = 0;
    return this.#due;
  }

  /** Clears the due time, because an epoch has begun with the current records. */
  clearDue(): void {
    this.#due = 0;
  }

  #after(time: number): number {
    // When daylight saving time ends, a repeated local time may resolve to the earlier instant, which would
    // be due forever.
    for (let from = time; ; from += 60_000) {
      const next = this.#cron?.nextRun(new Date(from))?.getTime() ?? Number.POSITIVE_INFINITY;
      if (next > time) return next;
    }
  }

  /**
   * Finds the latest scheduled time up to `now` by bisection, because the clock may have jumped over millions
   * of them.
   */
  #latest(now: number): number {
    let latest = this.#next;
    let limit = now;
    while (limit - latest >= 1000) {
      const middle = Math.floor((latest + limit) / 2);
      const found = this.#after(middle);
      if (found <= now) latest = found;
      else limit = middle;
    }
    return latest;
  }
}
