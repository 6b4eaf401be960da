/**
 * One bank's way into one epoch: which run it asks for, which run it reads its export for, when it begins, and
 * when it gives a run up.
 *
 * Banks converge on a run as replicas converge on a view in FastSync (Bravo, Chockler and Gotsman, "Making
 * Byzantine Consensus Live", 2020): a bank joins the wish of f + 1 banks, and selects a run once 2f + 1 wish
 * for it or for a later one. Runs are times and not consecutive numbers, so a Byzantine bank could lead the
 * others through every millisecond between two honest wishes. A bank therefore joins only a run that f + 1
 * name exactly, and otherwise falls back to the current minute. A schedule with a shorter period would overtake
 * that minute at once, so banks that fail to meet also round their own wishes down to the minute.
 *
 * Banks then begin the run together, with the f + 1 and 2f + 1 thresholds of Bracha's reliable broadcast
 * ("Asynchronous Byzantine Agreement Protocols", 1987).
 */

import type { Outbox } from '../../consortium/machine/effects.js';
import type { BarrierEntry, BarrierOptions, BarrierOutput, BarrierTick, BegunRun } from './effects.js';
import type { BarrierStage, BarrierStatus, StatusBoard } from './status.js';
import { type Instant, MAX_SKEW_MS, requestedRun, retryTime, StragglerTimeout, timeSince } from './time.js';

const DEFAULT_OPRF_WAIT_MS = 900_000;
/** The time for a run doubles whenever one runs out of it, up to this factor. */
export const MAX_BACKOFF = 64;
/** The time in Δ that a quorum's wishes are given to meet. Joining, selecting and hearing of it take 3Δ. */
const MEETING_DELTAS = 4;

/**
 * Returns the time that a run is given to be agreed once it has begun: the bound of "Termination" in
 * docs/explanation/security.md, f + 1 views of 32Δ each. That also covers the shorter views of protocol 8.
 */
const runTimeout = ({ thresholds, delta, provingTime }: BarrierOptions): number =>
  (thresholds.faults + 1) * (32 * delta + provingTime);

/** Returns the time that a quorum is given to read its exports and begin a run. */
function preparationTimeout(options: BarrierOptions): number {
  const { delta, gatherMs = 2 * delta, oprfWaitMs = DEFAULT_OPRF_WAIT_MS } = options;
  return gatherMs + oprfWaitMs + runTimeout(options);
}

/** Records that the host has read, and that the bank has not begun a run with. */
interface ReadRecords {
  readonly run: number;
  readonly readAt: number;
  readonly receivedAt: Instant;
  readonly expiresAt: number | null;
}

const isReadyFor = (run: number) => (status: BarrierStatus) =>
  status.run === run && (status.stage === 'ready' || status.stage === 'go');

const isTooOld = ({ expiresAt }: ReadRecords | BegunRun, now: Instant): boolean =>
  expiresAt !== null && now.wall > expiresAt;

/** The state of the start barrier for one epoch. */
export class EpochGate {
  stage: BarrierStage = 'waiting';
  /** The run that the bank prepares or takes part in, or 0 for none. It is never below a run that it began. */
  run = 0;
  /** The latest run for which the bank has announced `go`, or 0 for none. */
  lastGo = 0;
  begun: BegunRun | null = null;
  records: ReadRecords | null = null;
  isAgreed = false;
  /** The run that the schedule, the operator or a followed bank calls for. It may be taken back. */
  private ownWish = 0;
  /** The run that the bank has joined or wants as a retry. Others rely on it, so it never decreases. */
  private firmWish = 0;
  /** The monotonic time since which a quorum has asked for runs without preparing a common one. */
  private scatteredSince: number | null = null;
  /** Whether the bank rounds its own wish down to the minute, which it then does for the rest of the epoch. */
  private isRounding = false;
  private selectedAt: Instant | null = null;
  /** The time since which a quorum has been preparing the run. */
  private preparedSince: Instant | null = null;
  private timeout: StragglerTimeout | null = null;
  /** The time at which this process passed the run of `begun` to the bank. */
  private startedAt: Instant | null = null;
  private isWithdrawn = false;
  /** Whether the bank has read a changed export since a quorum began to prepare the run. */
  private hasReread = false;
  private backoff = 1;
  /** The latest run that has timed out, and whether the backoff has yet to be doubled for it. */
  private overdue = { run: 0, isPending: false };
  private reading: { readonly run: number; readonly since: Instant } | null = null;
  /** The earliest time for reading again after a failure, or null unless the last read failed. */
  private rereadAt: number | null = null;

  constructor(
    private readonly options: BarrierOptions,
    private readonly board: StatusBoard,
    private readonly outbox: Outbox<BarrierOutput>,
    readonly epoch: number,
    saved: BarrierEntry | null,
  ) {
    if (!saved) return;
    const { stored } = options;
    this.lastGo = saved.lastGo;
    this.firmWish = saved.lastGo;
    this.begun = saved.begun;
    // The bank may have committed to the records of that run, so it must not offer others for it.
    this.isWithdrawn = saved.begun !== null && (stored?.epoch !== epoch || stored.run !== saved.begun.run);
  }

  /** The latest run that the bank asks for, or 0 for none. */
  get wish(): number {
    return Math.max(this.ownWish, this.firmWish);
  }

  /** Whether this process has started the epoch, so that the bank receives its seal without asking. */
  get isStarted(): boolean {
    return this.startedAt !== null;
  }

  /** Whether the bank offers its records in a run that it has started. */
  get isOffering(): boolean {
    return this.isStarted && !this.isWithdrawn;
  }

  /** Takes the answer to a `read` output. `records` is null if the export was unreadable. */
  onRead(records: { readonly expiresAt: number | null } | null, now: Instant): void {
    if (!this.reading) return;
    const { run, since } = this.reading;
    this.reading = null;
    this.records = records && { run, readAt: since.wall, receivedAt: now, expiresAt: records.expiresAt };
    this.rereadAt = records ? null : retryTime(since.elapsed, now.elapsed);
  }

  /**
   * Forgets a read that the host gave up, and any failure before it. A bank that stayed `unavailable` would not help
   * to hold the next run, so a schedule that is faster than its read could interrupt every further attempt.
   */
  onReadAbandoned(): void {
    this.rereadAt = null;
    this.reading = null;
  }

  /**
   * Takes all steps up to `go` that the statuses and the time allow.
   * @param due the scheduled time that calls for an epoch, or 0 for none
   * @param publish puts this bank's current status on the board, where it counts like any other
   */
  advance(tick: BarrierTick, now: Instant, due: number, publish: () => void): void {
    const isHeld = this.#isHeld(now);
    if (this.begun) this.#withdrawIfStale(this.begun, now);
    this.#watchForScatter(isHeld, now);
    if (tick.mayEnter) {
      if (!isHeld) this.#updateOwnWishes(tick, now, due);
      publish();
      this.#joinOthers(isHeld, now);
      publish();
    } else this.ownWish = 0;
    this.#selectRun(now);
    if (this.run === this.begun?.run) this.stage = this.isWithdrawn ? 'withdrawn' : 'go';
    else this.#prepare(tick, now, isHeld);
    publish();
    if (this.stage === 'ready' && this.#isWaitOver(tick, now)) {
      this.stage = 'go';
      this.lastGo = Math.max(this.lastGo, this.run);
      this.firmWish = Math.max(this.firmWish, this.run);
      // The new records replace the stored ones, which a run from before a restart would need.
      if (this.begun && !this.startedAt) this.isWithdrawn = true;
      this.outbox.output({ type: 'store', epoch: this.epoch, run: this.run });
      publish();
    }
  }

  /**
   * Returns whether the run is making progress, so that the bank asks for no later one. Without this hold, a
   * schedule with a shorter period than an epoch would keep every run from finishing.
   */
  #isHeld(now: Instant): boolean {
    const { begun, run, board, epoch, options } = this;
    let isOverdue: boolean;
    if (begun && run <= begun.run) {
      // An agreed epoch needs a later run only to bring back a bank that has restarted.
      if (this.isAgreed && board.banksWith(epoch, ({ wish }) => wish > begun.run).length === 0) return true;
      isOverdue = this.#hasTimedOut(begun, now);
      if (!isOverdue)
        return !this.isWithdrawn && !isTooOld(begun, now) && !this.#isAbandoned(this.startedAt, now);
    } else {
      const isPreparing = (status: BarrierStatus): boolean =>
        status.run === run && ['waiting', 'evaluating', 'ready', 'go'].includes(status.stage);
      const hasQuorum = run > 0 && board.support(epoch, isPreparing) >= options.thresholds.quorum;
      const since = this.preparedSince;
      this.preparedSince = hasQuorum ? (since ?? now) : null;
      // The hold starts with the next tick, so that a bank that was suspended first notices the time.
      if (!hasQuorum || !since) return false;
      isOverdue = timeSince(since, now) > this.backoff * preparationTimeout(options);
    }
    // A Byzantine bank can make this one return to a run, so each run counts only once.
    const current = Math.max(run, begun?.run ?? 0);
    if (isOverdue && current > this.overdue.run) this.overdue = { run: current, isPending: true };
    return !isOverdue;
  }

  /**
   * Returns whether a bank has withdrawn from the run, and the others have had time since `since` to finish without
   * it. It cannot return to the run, and they may need it for a quorum. The backoff does not apply, because it
   * differs between banks.
   */
  #isAbandoned(since: Instant | null, now: Instant): boolean {
    const hasWithdrawn = ({ stage, run }: BarrierStatus): boolean => stage === 'withdrawn' && run >= this.run;
    if (since === null || timeSince(since, now) <= runTimeout(this.options)) return false;
    return this.board.banksWith(this.epoch, hasWithdrawn).length > 0;
  }

  #hasTimedOut({ beganAt }: BegunRun, now: Instant): boolean {
    const age = Math.max(Math.abs(now.wall - beganAt), this.startedAt ? timeSince(this.startedAt, now) : 0);
    return age > this.backoff * runTimeout(this.options);
  }

  /**
   * Withdraws the records of a begun run when they are too old, or when the run has timed out. Otherwise banks
   * that were cut off from each other would seal them as soon as they meet again.
   */
  #withdrawIfStale(begun: BegunRun, now: Instant): void {
    if (this.isWithdrawn || this.isAgreed) return;
    if (!isTooOld(begun, now) && !this.#hasTimedOut(begun, now)) return;
    this.isWithdrawn = true;
    this.outbox.output({ type: 'withdraw', epoch: this.epoch, run: begun.run });
  }

  /**
   * Starts rounding when a quorum that could take part has failed to meet, as when clocks differ by more than the
   * schedule's period. It ignores whether a run is named, because f banks could echo each bank's wish to it alone.
   */
  #watchForScatter(isHeld: boolean, now: Instant): void {
    const { thresholds, delta } = this.options;
    const isAsking = ({ wish, stage }: BarrierStatus): boolean =>
      wish > (this.begun?.run ?? 0) && stage !== 'unavailable' && stage !== 'out-of-budget';
    const isPrepared = this.preparedSince !== null && this.run !== this.begun?.run;
    const isScattered =
      !isHeld && !isPrepared && this.board.support(this.epoch, isAsking) >= thresholds.quorum;
    if (!isScattered || this.isRounding) this.scatteredSince = null;
    else if (this.ownWish > requestedRun(this.ownWish)) {
      this.scatteredSince ??= now.elapsed;
      if (now.elapsed - this.scatteredSince > MEETING_DELTAS * delta) this.isRounding = true;
    }
  }

  #updateOwnWishes({ isRequested }: BarrierTick, now: Instant, due: number): void {
    const { board, epoch, run, options } = this;
    const followed = board
      .banksWith(epoch, ({ wish }) => wish > 0)
      .filter((bank) => bank !== options.self && options.follow.includes(bank))
      .map((bank) => board.statuses.get(bank)!.wish)
      .map((wish) => (wish <= now.wall + MAX_SKEW_MS ? wish : requestedRun(now.wall)));
    this.ownWish = Math.max(due, isRequested ? requestedRun(now.wall) : 0, ...followed);
    if (this.isRounding) this.ownWish = Math.min(this.ownWish, requestedRun(this.ownWish));
    const isAbandoned = this.#isAbandoned(this.selectedAt, now);
    if (run > 0 && (run === this.begun?.run || isAbandoned)) this.firmWish = Math.max(this.firmWish, run + 1);
  }

  /** Joins a later run that f + 1 banks name. If they ask for different ones, asks for the current minute. */
  #joinOthers(isHeld: boolean, now: Instant): void {
    const [named = 0] = this.board.namedRuns(this.epoch);
    if (named > this.wish) this.firmWish = named;
    const wished = this.board.wishedRun(this.epoch);
    if (!isHeld && wished > this.wish)
      this.firmWish = Math.max(this.firmWish, requestedRun(Math.max(now.wall, wished)));
  }

  #selectRun(now: Instant): void {
    const { board, epoch, begun } = this;
    const named = board.namedRuns(epoch);
    // Of 2f + 1 banks, f + 1 are honest, and they draw all others to this run or a later one. Until there are
    // that many, the bank reads its export ahead for a run that cannot begin yet.
    const supported = named.find(
      (run) => board.support(epoch, ({ wish }) => wish >= run) > 2 * this.options.thresholds.faults,
    );
    let run = Math.max(begun?.run ?? 0, supported ?? (begun ? 0 : (named[0] ?? 0)));
    // A bank that is late for a sealed epoch still begins it, in order to get the rows.
    if (board.epoch > epoch) run = begun?.run ?? Math.max(board.served(epoch + 1), 1);
    if (run === this.run) return;
    if (this.overdue.isPending) this.backoff = Math.min(2 * this.backoff, MAX_BACKOFF);
    this.run = run;
    this.stage = 'waiting';
    this.selectedAt = now;
    this.overdue.isPending = false;
    this.hasReread = false;
    this.preparedSince &&= now;
    this.timeout = null;
  }

  /** Keeps the records fit for the run, and sets the stage accordingly. */
  #prepare(tick: BarrierTick, now: Instant, isHeld: boolean): void {
    const { records, run, epoch } = this;
    if (records) {
      // While a quorum prepares the run, a new export delays it only once, and not at all once they are ready.
      // Exports that are rewritten more often than the slowest bank can read would otherwise stop all epochs.
      const isChanged = tick.isExportChanged && !(isHeld && (this.timeout || this.hasReread));
      this.hasReread = isHeld && (this.hasReread || isChanged);
      const isAged = timeSince(records.receivedAt, now) > this.backoff * preparationTimeout(this.options);
      // A later run does not interrupt OPRF evaluation, which might otherwise never finish.
      const isOutdated = (records.run !== run || isAged) && tick.evaluation === 'ready';
      // Other banks may rely on a `go`, so the bank keeps it even if it may not enter anything new.
      const isBarred = !tick.mayEnter && this.stage !== 'go';
      if (isTooOld(records, now) || isChanged || isOutdated || isBarred) this.records = null;
    }
    if (this.records) {
      if (this.stage !== 'go') this.stage = tick.evaluation;
      return;
    }
    this.timeout = null;
    this.stage = tick.mayEnter && this.rereadAt === null ? 'waiting' : 'unavailable';
    if (!tick.mayEnter || run === 0 || this.reading || now.elapsed < (this.rereadAt ?? 0)) return;
    this.reading = { run, since: now };
    this.outbox.output({ type: 'read', epoch, run });
  }

  /**
   * Returns whether all banks are ready, an honest bank has stopped waiting, or the remaining banks have had
   * their time since a quorum was ready.
   */
  #isWaitOver({ allowedWaitMs }: BarrierTick, now: Instant): boolean {
    const { thresholds, delta, gatherMs = 2 * delta, oprfWaitMs = DEFAULT_OPRF_WAIT_MS } = this.options;
    const ready = this.board.support(this.epoch, isReadyFor(this.run));
    if (ready < thresholds.quorum) this.timeout = null;
    else this.timeout ??= new StragglerTimeout(now.elapsed, gatherMs, oprfWaitMs);
    if (ready === thresholds.size || this.#countGo() > thresholds.faults) return true;
    return this.timeout?.isOver(now.elapsed, allowedWaitMs) ?? false;
  }

  #countGo(): number {
    return this.board.support(this.epoch, ({ stage, run }) => stage === 'go' && run === this.run);
  }

  /**
   * Begins the run when 2f + 1 banks have announced `go` for it, or an honest bank is past the epoch. Of those
   * 2f + 1, at least f + 1 are honest, which ends the wait at all other banks too.
   * @param isDecided whether the banks have decided to run the epoch, and not to stop before it
   */
  beginIfOpen(isDecided: boolean, now: Instant): void {
    if (this.stage !== 'go') return;
    const { epoch, run, records } = this;
    const isLate = this.board.epoch > epoch;
    const isResumed = run === this.begun?.run;
    if (isResumed && this.startedAt) return;
    if (!isDecided && !isLate) return;
    if (this.#countGo() <= 2 * this.options.thresholds.faults && !isLate) return;
    if (!isResumed)
      this.begun = { run, readAt: records!.readAt, beganAt: now.wall, expiresAt: records!.expiresAt };
    this.records = null;
    this.startedAt = now;
    this.isWithdrawn = false;
    this.outbox.output({ type: 'begin', epoch, run, isLate });
  }
}
