/**
 * Notices an epoch that is due and is not sealed, and scheduled times that get no epoch. It only reports: no
 * decision of the barrier depends on it.
 */

import type { Outbox } from '../../../consortium/machine/effects.js';
import type { BarrierOptions, BarrierOutput, Stall, StalledBank } from './effects.js';
import type { StatusBoard } from './status.js';
import type { Instant } from './time.js';

/** The time that reading an export may take without a warning. */
const READ_MS = 30_000;
/** The time in Δ for meeting, also after rounding, and for the messages `ready` and `go`. */
const START_DELTAS = 10;
/** The interval at which a lasting stall, or further missed times, are reported again. */
const REPORT_INTERVAL_MS = 60_000;
/** The number of missed times that make a warning. One slow epoch may cost one. */
const MISSES_PER_WARNING = 2;

/** Times the wait for a due epoch, counts missed times, and keeps the readings of the other banks' clocks. */
export class StallDetector {
  /** The number of scheduled times that came while this barrier ran, and got no epoch of their own. */
  missedTimes = 0;
  /**
   * Whether a scheduled time has come before the last one was served, and the bank has not caught up since.
   */
  isBehind = false;
  /**
   * The scheduled times that may still get an epoch: how many, the latest, and the epoch at the last tick.
   */
  private pending = { count: 0, due: 0, epoch: 0 };
  private lastWarning = { missedTimes: 0, at: Number.NEGATIVE_INFINITY };
  /**
   * Each peer's wall clock minus this bank's monotonic one, which stays right if this bank's wall clock is
   * set.
   */
  private readonly clocks = new Map<number, number>();
  private wait: { readonly epoch: number; readonly since: number; reportedAt: number | null } | null = null;
  private isUnderWay = false;

  constructor(
    private readonly options: BarrierOptions,
    private readonly board: StatusBoard,
  ) {}

  /** Notes the time that a peer has stated in a status. */
  onClock(bank: number, wall: number, now: Instant): void {
    this.clocks.set(bank, wall - now.elapsed);
  }

  /**
   * Counts missed times, and warns of them. Each seal serves one scheduled time. At most two can wait for
   * one: that of the epoch in progress, and the latest. Times that pass between two ticks count as one.
   * @param due the scheduled time that calls for an epoch, or 0 for none
   */
  onSchedule(epoch: number, due: number, outbox: Outbox<BarrierOutput>, now: Instant): void {
    const { pending, lastWarning } = this;
    const seals = epoch - pending.epoch;
    const unserved = Math.max(0, pending.count - seals) + (due > pending.due ? 1 : 0);
    const count = Math.min(unserved, seals === 0 ? 2 : Math.sign(due));
    this.pending = { count, due, epoch };
    this.isBehind = count > (this.isBehind ? 0 : 1);
    this.missedTimes += unserved - count;
    const { missedTimes } = this;
    if (missedTimes - lastWarning.missedTimes < MISSES_PER_WARNING) return;
    if (now.elapsed - lastWarning.at < REPORT_INTERVAL_MS) return;
    this.lastWarning = { missedTimes, at: now.elapsed };
    outbox.output({ type: 'missed', missedTimes, banks: this.#describeBanks(now) });
  }

  /** Ends the wait, because the epoch is sealed or no longer due. */
  clear(): void {
    this.wait = null;
  }

  /** Notes that an epoch is due and not sealed, and reports it once that has lasted too long. */
  onWaiting(epoch: number, isUnderWay: boolean, outbox: Outbox<BarrierOutput>, now: Instant): void {
    this.isUnderWay = isUnderWay;
    this.wait ??= { epoch, since: now.elapsed, reportedAt: null };
    const { reportedAt } = this.wait;
    if (reportedAt !== null && now.elapsed - reportedAt < REPORT_INTERVAL_MS) return;
    const stall = this.current(now);
    if (!stall) return;
    this.wait.reportedAt = now.elapsed;
    outbox.output({ type: 'stalled', ...stall });
  }

  /** Returns the state of all banks while a scheduled time waits for its seal, or else null. */
  backlog(now: Instant): Omit<Stall, 'waitedMs'> | null {
    const { count, epoch } = this.pending;
    return count === 0 ? null : { epoch, banks: this.#describeBanks(now), isUnderWay: this.isUnderWay };
  }

  /** Returns the state of all banks while the epoch is due, or else null. */
  waiting(now: Instant): Stall | null {
    if (!this.wait) return null;
    const { epoch, since } = this.wait;
    const { isUnderWay } = this;
    return { epoch, waitedMs: now.elapsed - since, isUnderWay, banks: this.#describeBanks(now) };
  }

  /** Returns the stall, or null if no epoch has waited for longer than an ordinary start takes. */
  current(now: Instant): Stall | null {
    const { delta, gatherMs = 2 * delta } = this.options;
    const isLate = this.wait && now.elapsed - this.wait.since >= READ_MS + START_DELTAS * delta + gatherMs;
    return isLate ? this.waiting(now) : null;
  }

  #describeBanks(now: Instant): StalledBank[] {
    const { statuses } = this.board;
    const named = this.board.namedRuns(statuses.get(this.options.self)?.epoch ?? 0);
    return Array.from({ length: this.options.thresholds.size }, (_, bank) => {
      const status = statuses.get(bank) ?? null;
      // A waiting bank may announce its wish as its run, but it selects a run, and reads for it, only once
      // that is named.
      const isUnselected = status?.stage === 'waiting' && !named.includes(status.run);
      const clock = this.clocks.get(bank);
      return {
        isPresent: this.board.present.includes(bank),
        // Rule 8 of "The linear start" in protocol.md: until this bank broadcasts, a diagnosis says nothing
        // about the others.
        ...(this.board.isRelayed && bank !== this.options.self && { isUnheard: true }),
        status: isUnselected ? { ...status, run: 0 } : status,
        clockOffsetMs: clock === undefined ? null : Math.round(clock + now.elapsed - now.wall),
      };
    });
  }
}
