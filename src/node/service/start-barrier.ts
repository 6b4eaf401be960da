/**
 * The start barrier, by which banks agree when to begin an epoch. It is our own construction, with the f + 1
 * and 2f + 1 thresholds of Bracha's reliable broadcast ("Asynchronous Byzantine Agreement Protocols", 1987).
 * Unlike there, no value is delivered, and each bank repeats its whole status instead of sending each message
 * once.
 */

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

const STAGES = ['idle', 'requested', 'out-of-budget', 'evaluating', 'ready', 'go'] as const;

/**
 * A bank's progress towards an epoch, in ascending order:
 * - `idle`: it has not requested the epoch.
 * - `requested`: it wants the epoch.
 * - `out-of-budget`: it lacks OPRF outputs and waits for its budget to be renewed, so nobody waits for it.
 * - `evaluating`: it is requesting the OPRF outputs of its records.
 * - `ready`: its records are ready.
 * - `go`: it no longer waits for other banks.
 */
export type BarrierStage = (typeof STAGES)[number];

/** An operator's consent to a successor manifest, from the epoch of the enclosing status on. */
export interface ReconfigurationConsent {
  /** The consortium id of the successor manifest. */
  readonly successor: Uint8Array;
  /** The bank's signature on the reconfiguration, once a quorum consents. */
  readonly signature: Uint8Array | null;
  /** Whether the bank has the signatures of a quorum. */
  readonly done: boolean;
}

/**
 * A bank's status at the barrier. It is sent in full on every change and periodically, so a lost message does
 * no harm.
 */
export interface BarrierStatus {
  /** The first epoch that the bank does not know to be sealed. */
  readonly epoch: number;
  readonly stage: BarrierStage;
  /** The scheduled time of this epoch in Unix milliseconds, or 0 for none. */
  readonly due: number;
  /** The scheduled time of the last scheduled epoch that the bank began, in Unix milliseconds. */
  readonly served: number;
  readonly consent: ReconfigurationConsent | null;
}

const codec = struct<BarrierStatus>({
  epoch: varint,
  // This order is part of the wire format.
  stage: oneOf(['idle', 'requested', 'ready', 'go', 'evaluating', 'out-of-budget']),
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

/** Encodes a status as a message for the channel `start-barrier`. */
export const encodeBarrierStatus = (status: BarrierStatus): Uint8Array => encode(codec, status);
/** Decodes a status. Returns null if it is malformed. */
export const decodeBarrierStatus = (bytes: Uint8Array): BarrierStatus | null =>
  unlessRefused(() => decode(codec, bytes));

/**
 * Holds the latest status of each bank, including this one, and decides without a clock when an epoch begins.
 * f banks can neither start an epoch nor hold it up, and ready honest banks begin within two message delays
 * of each other. Statuses are not signed, and nothing that is sealed depends on them.
 */
export class StartBarrier {
  readonly statuses = new Map<number, BarrierStatus>();

  /** @param follow the banks whose requests this bank adopts as its own */
  constructor(
    private readonly thresholds: { readonly size: number; readonly faults: number; readonly quorum: number },
    private readonly follow: readonly number[] = [],
  ) {}

  /** The highest epoch that at least one honest bank has reached. */
  get epoch(): number {
    return this.#honestLowerBound((status) => status.epoch);
  }

  /** The latest scheduled time up to which at least one honest bank has begun epochs. */
  get served(): number {
    return this.#honestLowerBound((status) => status.served);
  }

  /** Returns the scheduled time of an epoch. It is no later than the time that some honest bank names. */
  due(epoch: number): number {
    return this.#honestLowerBound((status) => (status.epoch === epoch ? status.due : 0));
  }

  /** Returns whether a bank that this one follows requests the epoch. */
  isRequestedByFollowed(epoch: number): boolean {
    return this.reached(epoch, 'requested').some((bank) => this.follow.includes(bank));
  }

  /** Returns whether at least one honest bank requests the epoch, so that the records should be read. */
  isWanted(epoch: number): boolean {
    return this.reached(epoch, 'requested').length > this.thresholds.faults;
  }

  /** Returns whether a quorum of banks is ready. */
  hasQuorum(epoch: number): boolean {
    return this.reached(epoch, 'ready').length >= this.thresholds.quorum;
  }

  /** Returns those of `banks` that claim to be requesting OPRF evaluations for the epoch. */
  evaluating(epoch: number, banks: readonly number[]): number[] {
    return banks.filter(
      (bank) => this.statuses.get(bank)?.epoch === epoch && this.statuses.get(bank)!.stage === 'evaluating',
    );
  }

  /** Returns the banks that claim to wait for their OPRF budget before they can join the epoch. */
  outOfBudget(epoch: number): number[] {
    return [...this.statuses].flatMap(([bank, status]) =>
      status.epoch === epoch && status.stage === 'out-of-budget' ? [bank] : [],
    );
  }

  /** Returns whether all banks are ready, or at least one honest bank has stopped waiting. */
  isWaitOver(epoch: number): boolean {
    return (
      this.reached(epoch, 'ready').length === this.thresholds.size ||
      this.reached(epoch, 'go').length > this.thresholds.faults
    );
  }

  /**
   * Returns whether the epoch may begin: 2f + 1 banks have announced `go`, or an honest bank is past the
   * epoch. Of those 2f + 1, at least f + 1 are honest, which ends the wait at all other banks too.
   */
  mayBegin(epoch: number): boolean {
    return this.reached(epoch, 'go').length > 2 * this.thresholds.faults || this.epoch > epoch;
  }

  /** Returns the banks that are at or beyond this stage of the epoch. */
  reached(epoch: number, stage: BarrierStage): number[] {
    const reached = (status: BarrierStatus): boolean =>
      status.epoch === epoch ? STAGES.indexOf(status.stage) >= STAGES.indexOf(stage) : status.epoch > epoch;
    return [...this.statuses].flatMap(([bank, status]) => (reached(status) ? [bank] : []));
  }

  /**
   * Returns the (f + 1)-th highest value among the statuses. At least one honest bank has a value that high.
   */
  #honestLowerBound(of: (status: BarrierStatus) => number): number {
    return [...this.statuses.values()].map(of).sort((a, b) => b - a)[this.thresholds.faults] ?? 0;
  }
}

/**
 * Times the wait for the remaining banks once a quorum is ready. The wait is `gatherMs`. It keeps restarting
 * while one of those banks is requesting OPRF evaluations, for at most `oprfWaitMs` in all.
 */
export class StragglerTimeout {
  #from: number;

  /** @param since the time at which the quorum formed, on the monotonic clock */
  constructor(
    private readonly since: number,
    private readonly gatherMs: number,
    private readonly oprfWaitMs = 900_000,
  ) {
    this.#from = since;
  }

  /**
   * Returns whether the wait has ended.
   * @param allowedMs the time that the running OPRF evaluations may take, or 0 if there are none
   */
  isOver(now: number, allowedMs: number): boolean {
    const limit = this.since + Math.min(allowedMs, this.oprfWaitMs);
    this.#from = Math.max(this.#from, Math.min(now, limit));
    return now >= limit && now - this.#from >= this.gatherMs;
  }
}
