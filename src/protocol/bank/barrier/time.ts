/** Clocks, run numbers and schedules, as the start barrier uses them. All times are in milliseconds. */

import { REQUEST_OFFSET_MS } from '../../../consortium/signing/run.js';

/** A reading of a host's two clocks. */
export interface Instant {
  /** The monotonic clock, which times all waits. */
  readonly elapsed: number;
  /** The wall clock, in Unix time. It may jump, and it differs between banks. */
  readonly wall: number;
}

/**
 * Returns the time between two instants, by the clock that has advanced more. The monotonic clock stands
 * still while a machine is suspended, and the wall clock may be set back.
 */
export const timeSince = (then: Instant, now: Instant): number =>
  Math.max(now.elapsed - then.elapsed, now.wall - then.wall);

/**
 * Returns the earliest time for repeating work that lasted from `start` to `end`. The interval is at least
 * ten times the work's duration, so repeated work takes at most a tenth of the time, however expensive a peer
 * or a file makes it.
 */
export const retryTime = (start: number, end: number, minIntervalMs = 1000): number =>
  start + Math.max(minIntervalMs, 10 * (end - start));

/**
 * Returns the pause after this many failed reads of a bank's records in a row. It doubles from a second to a
 * minute, because a database may lock an account that keeps trying.
 */
export const pauseAfterFailures = (failures: number): number => Math.min(500 * 2 ** failures, 60_000);

/** The tolerated clock skew. A run that is further in the future than this is taken for a clock error. */
export const MAX_SKEW_MS = 3_600_000;

const MINUTE_MS = 60_000;

/**
 * Returns the run that a request names at this time. It is the same for a whole minute, so that requests at
 * several banks name the same run.
 */
export const requestedRun = (wall: number): number => wall - (wall % MINUTE_MS) + REQUEST_OFFSET_MS;

/**
 * Tracks which scheduled time is due, on a wall clock that may jump. Missed times collapse into the latest
 * one. A time is not due again if banks with faster clocks have already run its epoch.
 */
export class Schedule {
  private latestDue = 0;
  private lastChecked: number;
  /** The next scheduled time, or infinity if there is none. */
  next: number;
  /** The time up to which the bank joins no run of the others. */
  readonly closedUntil: number = Number.NEGATIVE_INFINITY;

  /**
   * @param after returns the first scheduled time after the given one: a whole second, or infinity
   * @param since the time after which scheduled times still call for an epoch
   */
  constructor(
    private readonly after: (time: number) => number,
    since: number,
  ) {
    this.lastChecked = since;
    this.next = after(since);
  }

  /**
   * Returns the scheduled time for which this bank asks for an epoch, or 0 for none.
   * @param served the run of the last sealed epoch
   */
  due(now: number, served: number): number {
    if (now >= this.next) this.latestDue = this.#latest(now);
    if (now >= this.next || now < this.lastChecked) this.next = this.after(now);
    this.lastChecked = now;
    if (this.latestDue > now || (this.latestDue <= served && served <= now + MAX_SKEW_MS)) this.latestDue = 0;
    return this.latestDue;
  }

  /** Clears the due time if an epoch was sealed with records that were read at or after it. */
  clearDue(readAt: number): void {
    if (this.latestDue <= readAt) this.latestDue = 0;
  }

  /**
   * Finds the latest scheduled time up to `now` by bisection, because the clock may have jumped over millions
   * of them.
   */
  #latest(now: number): number {
    let latest = this.next;
    let limit = now;
    while (limit - latest >= 1000) {
      const middle = Math.floor((latest + limit) / 2);
      const found = this.after(middle);
      if (found <= now) latest = found;
      else limit = middle;
    }
    return latest;
  }
}

/**
 * Times the wait for the remaining banks once a quorum is ready. The wait is `gatherMs`. It keeps restarting
 * while one of those banks is requesting OPRF evaluations, for at most `oprfWaitMs` in all.
 */
export class StragglerTimeout {
  private from: number;

  /** @param since the time at which the quorum formed, on the monotonic clock */
  constructor(
    private readonly since: number,
    private readonly gatherMs: number,
    private readonly oprfWaitMs: number,
  ) {
    this.from = since;
  }

  /**
   * Returns whether the wait has ended.
   * @param allowedMs the time that the running OPRF evaluations may take, or 0 if there are none
   */
  isOver(now: number, allowedMs: number): boolean {
    const limit = this.since + Math.min(allowedMs, this.oprfWaitMs);
    this.from = Math.max(this.from, Math.min(now, limit));
    return now >= limit && now - this.from >= this.gatherMs;
  }
}

/**
 * The schedule of a partition's node, whose only time is the cut. That time stays due after a seal, because a
 * partition that is behind needs several epochs to reach the others.
 */
export class CutSchedule extends Schedule {
  /**
   * @param closedUntil the cut. Before it, a Byzantine bank and an honest one with a fast clock could make
   * the others fall back to a requested run, which has no cut.
   */
  constructor(override readonly closedUntil: number) {
    super(() => closedUntil, 0);
  }

  override due(now: number): number {
    return now > this.closedUntil ? this.closedUntil : 0;
  }
}
