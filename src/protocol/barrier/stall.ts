/** Notices an epoch that is due and does not begin. It only reports: no decision of the barrier depends on it. */

import type { Outbox } from '../../consortium/machine/effects.js';
import type { BarrierOptions, BarrierOutput, Stall, StalledBank } from './effects.js';
import type { StatusBoard } from './status.js';
import type { Instant } from './time.js';

/** The time that reading an export may take without a warning. */
const READ_MS = 30_000;
/** The time in Δ for meeting, also after rounding, and for the messages `ready` and `go`. */
const START_DELTAS = 10;
/** The interval at which a lasting stall is reported again. */
const REPORT_INTERVAL_MS = 60_000;

/** Times the wait for a due epoch, and keeps the readings of the other banks' clocks. */
export class StallDetector {
  /** Each peer's wall clock minus this bank's monotonic one, which stays right if this bank's wall clock is set. */
  private readonly clocks = new Map<number, number>();
  private wait: { readonly epoch: number; readonly since: number; reportedAt: number | null } | null = null;

  constructor(
    private readonly options: BarrierOptions,
    private readonly board: StatusBoard,
  ) {}

  /** Notes the time that a peer has stated in a status. */
  onClock(bank: number, wall: number, now: Instant): void {
    this.clocks.set(bank, wall - now.elapsed);
  }

  /** Ends the wait, because the epoch is under way, sealed or no longer due. */
  clear(): void {
    this.wait = null;
  }

  /** Notes that an epoch is due and not under way, and reports it once that has lasted too long. */
  onWaiting(epoch: number, outbox: Outbox<BarrierOutput>, now: Instant): void {
    this.wait ??= { epoch, since: now.elapsed, reportedAt: null };
    const { reportedAt } = this.wait;
    if (reportedAt !== null && now.elapsed - reportedAt < REPORT_INTERVAL_MS) return;
    const stall = this.current(now);
    if (!stall) return;
    this.wait.reportedAt = now.elapsed;
    outbox.output({ type: 'stalled', ...stall });
  }

  /** Returns the stall, or null if no epoch has waited for longer than an ordinary start takes. */
  current(now: Instant): Stall | null {
    if (!this.wait) return null;
    const { thresholds, delta, gatherMs = 2 * delta } = this.options;
    const waitedMs = now.elapsed - this.wait.since;
    if (waitedMs < READ_MS + START_DELTAS * delta + gatherMs) return null;
    const banks = Array.from({ length: thresholds.size }, (_, bank) => this.#describe(bank, now));
    return { epoch: this.wait.epoch, waitedMs, banks };
  }

  #describe(bank: number, now: Instant): StalledBank {
    const clock = this.clocks.get(bank);
    return {
      isPresent: this.board.present.includes(bank),
      status: this.board.statuses.get(bank) ?? null,
      clockOffsetMs: clock === undefined ? null : Math.round(clock + now.elapsed - now.wall),
    };
  }
}
