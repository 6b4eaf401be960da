import {
  bool,
  decode,
  encode,
  fixed,
  nullable,
  oneOf,
  struct,
  varint,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';

const STAGES = ['idle', 'asks', 'short', 'tagging', 'ready', 'go'] as const;

/**
 * How far a bank is towards an epoch: it wants one; it is short of tags and waits for its budget, so nobody waits for it; it buys
 * tags for its records; it has them ready; it waits for nobody any more.
 */
export type BarrierStage = (typeof STAGES)[number];

/** That a bank's operator wants another manifest from the epoch of the call on. */
export interface ReconfigurationConsent {
  readonly successor: Uint8Array;
  /** Under the succession, once a quorum consents. */
  readonly signature: Uint8Array | null;
  /** Whether it has the signatures of a quorum. */
  readonly done: boolean;
}

/** Where a node stands. It is said whole, at every change and again from time to time, so one that is lost does no harm. */
export interface BarrierStatus {
  /** The first epoch that it does not know to be sealed. */
  readonly epoch: number;
  readonly stage: BarrierStage;
  /** The scheduled time that this epoch is for, in milliseconds since 1970; 0 for none. */
  readonly due: number;
  /** The scheduled time that the last scheduled epoch was for. */
  readonly served: number;
  readonly consent: ReconfigurationConsent | null;
}

const codec = struct<BarrierStatus>({
  epoch: varint,
  stage: oneOf(['idle', 'asks', 'ready', 'go', 'tagging', 'short']),
  due: varint,
  served: varint,
  consent: nullable(
    struct<ReconfigurationConsent>({
      successor: fixed(32, 'successor'),
      signature: nullable(fixed(64, 'signature')),
      done: bool,
    }),
  ),
});

/** A call as a message of the channel `start-barrier`. */
export const encodeBarrierStatus = (call: BarrierStatus): Uint8Array => encode(codec, call);
/** Null for what is malformed. */
export const decodeBarrierStatus = (bytes: Uint8Array): BarrierStatus | null =>
  unlessRefused(() => decode(codec, bytes));

/**
 * Finds the moment at which all begin an epoch, with the thresholds of Bracha's broadcast (1987) and no clock: f banks can neither
 * bring one about nor hold it up, and honest banks that are ready begin within two delays of each other. Calls are not signed, and
 * nothing that is sealed rests on them. Keeps one call of each bank, its own among them.
 */
export class StartBarrier {
  readonly statuses = new Map<number, BarrierStatus>();

  /** @param follow banks whose asking is this bank's too */
  constructor(
    private readonly thresholds: { readonly size: number; readonly faults: number; readonly quorum: number },
    private readonly follow: readonly number[] = [],
  ) {}

  /** The epoch that an honest bank has reached at least. */
  get epoch(): number {
    return this.#honestLowerBound((call) => call.epoch);
  }

  /** The scheduled time that an honest bank takes to be served, at least. */
  get served(): number {
    return this.#honestLowerBound((call) => call.served);
  }

  /** The scheduled time that an epoch is for: no later than an honest bank says. */
  due(epoch: number): number {
    return this.#honestLowerBound((call) => (call.epoch === epoch ? call.due : 0));
  }

  /** Whether a bank that this one follows asks for the epoch. */
  isRequestedByFollowed(epoch: number): boolean {
    return this.reached(epoch, 'asks').some((bank) => this.follow.includes(bank));
  }

  /** Whether an honest bank wants the epoch: it is time to read the records. */
  isWanted(epoch: number): boolean {
    return this.reached(epoch, 'asks').length > this.thresholds.faults;
  }

  /** Whether enough are ready to do without the rest. */
  hasQuorum(epoch: number): boolean {
    return this.reached(epoch, 'ready').length >= this.thresholds.quorum;
  }

  /** Those of these banks that say that they buy tags for the epoch. */
  evaluating(epoch: number, banks: readonly number[]): number[] {
    return banks.filter(
      (bank) => this.statuses.get(bank)?.epoch === epoch && this.statuses.get(bank)!.stage === 'tagging',
    );
  }

  /** The banks that say that they wait for their budget before they can join the epoch. */
  outOfBudget(epoch: number): number[] {
    return [...this.statuses].flatMap(([bank, call]) =>
      call.epoch === epoch && call.stage === 'short' ? [bank] : [],
    );
  }

  /** Whether nobody is left to wait for, or an honest bank has waited long enough. */
  isWaitOver(epoch: number): boolean {
    return (
      this.reached(epoch, 'ready').length === this.thresholds.size ||
      this.reached(epoch, 'go').length > this.thresholds.faults
    );
  }

  /** Whether f + 1 honest banks say go, so that all will. */
  mayBegin(epoch: number): boolean {
    return this.reached(epoch, 'go').length > 2 * this.thresholds.faults || this.epoch > epoch;
  }

  /** The banks that are at this stage of the epoch, or beyond. */
  reached(epoch: number, stage: BarrierStage): number[] {
    const reached = (call: BarrierStatus): boolean =>
      call.epoch === epoch ? STAGES.indexOf(call.stage) >= STAGES.indexOf(stage) : call.epoch > epoch;
    return [...this.statuses].flatMap(([bank, call]) => (reached(call) ? [bank] : []));
  }

  #honestLowerBound(of: (call: BarrierStatus) => number): number {
    return [...this.statuses.values()].map(of).sort((a, b) => b - a)[this.thresholds.faults] ?? 0;
  }
}

/** How long a quorum waits for the rest: `gatherMs`, counted anew while one of them has tags to buy, but for `oprfWaitMs` at most. */
export class StragglerTimeout {
  #from: number;

  /** @param since when the quorum was there, by a monotonic clock */
  constructor(
    private readonly since: number,
    private readonly gatherMs: number,
    private readonly oprfWaitMs = 900_000,
  ) {
    this.#from = since;
  }

  /** @param earnedMs how long the tagging that is under way may take; 0 for none */
  isOver(now: number, earnedMs: number): boolean {
    const limit = this.since + Math.min(earnedMs, this.oprfWaitMs);
    this.#from = Math.max(this.#from, Math.min(now, limit));
    return now >= limit && now - this.#from >= this.gatherMs;
  }
}
