import { Cron } from 'croner';

/** A served time further ahead of this clock than an hour is taken for the mistake of a clock, and silences no schedule. */
const MAX_SKEW_MS = 3_600_000;

/**
 * Which scheduled time is due, by a wall clock that may jump. Times that were missed come to one, the latest; a time that the
 * consortium has served by faster clocks is not asked for again. All are milliseconds since 1970.
 */
export class Schedule {
  readonly #cron: Cron | null;
  #due = 0;
  #next: number;
  #lastChecked: number;

  /** @param since up to when nothing is owed */
  constructor(
    { cron, timezone }: { readonly cron?: string | undefined; readonly timezone: string },
    since: number,
  ) {
    this.#cron = cron === undefined ? null : new Cron(cron, { timezone });
    this.#lastChecked = since;
    this.#next = this.#after(since);
  }

  /** The next scheduled time; infinite where there is none. */
  get next(): number {
    return this.#next;
  }

  /** The time that this bank asks an epoch for, or 0. */
  due(now: number, served: number): number {
    if (now >= this.#next) this.#due = this.#latest(now);
    if (now >= this.#next || now < this.#lastChecked) this.#next = this.#after(now);
    this.#lastChecked = now;
    if (this.#due > now || (this.#due <= served && served <= now + MAX_SKEW_MS)) this.#due = 0;
    return this.#due;
  }

  /** An epoch takes the records as they are now: what was due is done. */
  clearDue(): void {
    this.#due = 0;
  }

  #after(time: number): number {
    // In the hour that comes twice a local time may be read as the earlier one, which would be due for ever.
    for (let from = time; ; from += 60_000) {
      const next = this.#cron?.nextRun(new Date(from))?.getTime() ?? Number.POSITIVE_INFINITY;
      if (next > time) return next;
    }
  }

  /** By bisection: a year of seconds may have been jumped over. */
  #latest(now: number): number {
    let [latest, limit] = [this.#next, now];
    while (limit - latest >= 1000) {
      const middle = Math.floor((latest + limit) / 2);
      const found = this.#after(middle);
      if (found <= now) latest = found;
      else limit = middle;
    }
    return latest;
  }
}
