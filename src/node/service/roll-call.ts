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
export type Stage = (typeof STAGES)[number];

/** That a bank's operator wants another manifest from the epoch of the call on. */
export interface Consent {
  readonly successor: Uint8Array;
  /** Under the succession, once a quorum consents. */
  readonly signature: Uint8Array | null;
  /** Whether it has the signatures of a quorum. */
  readonly done: boolean;
}

/** Where a node stands. It is said whole, at every change and again from time to time, so one that is lost does no harm. */
export interface Call {
  /** The first epoch that it does not know to be sealed. */
  readonly epoch: number;
  readonly stage: Stage;
  /** The scheduled time that this epoch is for, in milliseconds since 1970; 0 for none. */
  readonly due: number;
  /** The scheduled time that the last scheduled epoch was for. */
  readonly served: number;
  readonly consent: Consent | null;
}

const codec = struct<Call>({
  epoch: varint,
  stage: oneOf(['idle', 'asks', 'ready', 'go', 'tagging', 'short']),
  due: varint,
  served: varint,
  consent: nullable(
    struct<Consent>({
      successor: fixed(32, 'successor'),
      signature: nullable(fixed(64, 'signature')),
      done: bool,
    }),
  ),
});

/** A call as a message of the channel `start-barrier`. */
export const encodeCall = (call: Call): Uint8Array => encode(codec, call);
/** Null for what is malformed. */
export const decodeCall = (bytes: Uint8Array): Call | null => unlessRefused(() => decode(codec, bytes));

/**
 * Finds the moment at which all begin an epoch, with the thresholds of Bracha's broadcast (1987) and no clock: f banks can neither
 * bring one about nor hold it up, and honest banks that are ready begin within two delays of each other. Calls are not signed, and
 * nothing that is sealed rests on them. Keeps one call of each bank, its own among them.
 */
export class RollCall {
  readonly calls = new Map<number, Call>();

  /** @param follow banks whose asking is this bank's too */
  constructor(
    private readonly terms: { readonly size: number; readonly faults: number; readonly quorum: number },
    private readonly follow: readonly number[] = [],
  ) {}

  /** The epoch that an honest bank has reached at least. */
  get epoch(): number {
    return this.#vouched((call) => call.epoch);
  }

  /** The scheduled time that an honest bank takes to be served, at least. */
  get served(): number {
    return this.#vouched((call) => call.served);
  }

  /** The scheduled time that an epoch is for: no later than an honest bank says. */
  due(epoch: number): number {
    return this.#vouched((call) => (call.epoch === epoch ? call.due : 0));
  }

  /** Whether a bank that this one follows asks for the epoch. */
  isLed(epoch: number): boolean {
    return this.at(epoch, 'asks').some((bank) => this.follow.includes(bank));
  }

  /** Whether an honest bank wants the epoch: it is time to read the records. */
  isWanted(epoch: number): boolean {
    return this.at(epoch, 'asks').length > this.terms.faults;
  }

  /** Whether enough are ready to do without the rest. */
  hasQuorum(epoch: number): boolean {
    return this.at(epoch, 'ready').length >= this.terms.quorum;
  }

  /** Those of these banks that say that they buy tags for the epoch. */
  tagging(epoch: number, banks: readonly number[]): number[] {
    return banks.filter(
      (bank) => this.calls.get(bank)?.epoch === epoch && this.calls.get(bank)!.stage === 'tagging',
    );
  }

  /** The banks that say that they wait for their budget before they can join the epoch. */
  short(epoch: number): number[] {
    return [...this.calls].flatMap(([bank, call]) =>
      call.epoch === epoch && call.stage === 'short' ? [bank] : [],
    );
  }

  /** Whether nobody is left to wait for, or an honest bank has waited long enough. */
  isGathered(epoch: number): boolean {
    return (
      this.at(epoch, 'ready').length === this.terms.size || this.at(epoch, 'go').length > this.terms.faults
    );
  }

  /** Whether f + 1 honest banks say go, so that all will. */
  mayBegin(epoch: number): boolean {
    return this.at(epoch, 'go').length > 2 * this.terms.faults || this.epoch > epoch;
  }

  /** The banks that are at this stage of the epoch, or beyond. */
  at(epoch: number, stage: Stage): number[] {
    const reached = (call: Call): boolean =>
      call.epoch === epoch ? STAGES.indexOf(call.stage) >= STAGES.indexOf(stage) : call.epoch > epoch;
    return [...this.calls].flatMap(([bank, call]) => (reached(call) ? [bank] : []));
  }

  #vouched(of: (call: Call) => number): number {
    return [...this.calls.values()].map(of).sort((a, b) => b - a)[this.terms.faults] ?? 0;
  }
}

/** How long a quorum waits for the rest: `gatherMs`, counted anew while one of them has tags to buy, but for `taggingMs` at most. */
export class Patience {
  #from: number;

  /** @param since when the quorum was there, by a monotonic clock */
  constructor(
    private readonly since: number,
    private readonly gatherMs: number,
    private readonly taggingMs = 900_000,
  ) {
    this.#from = since;
  }

  /** @param earnedMs how long the tagging that is under way may take; 0 for none */
  isOver(now: number, earnedMs: number): boolean {
    const limit = this.since + Math.min(earnedMs, this.taggingMs);
    this.#from = Math.max(this.#from, Math.min(now, limit));
    return now >= limit && now - this.#from >= this.gatherMs;
  }
}
