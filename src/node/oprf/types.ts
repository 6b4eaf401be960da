import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Claims } from '../../data/base/claims.js';
import type { OprfUsage } from '../../protocol/oprf/server.js';

/** The OPRF settings that a node needs under the `private` profile. */
export interface OprfOptions {
  /**
   * The bank's 32-byte share of the OPRF key under this manifest; it is copied. Pass null if it is lost, and
   * the bank answers no requests.
   */
  readonly share: Uint8Array | null;
  /**
   * The folder for the files `counts` (the evaluations granted to each bank) and `witnesses` (the OPRF
   * elements obtained). It must be **the same under every manifest** of this bank, and not a store's
   * directory.
   */
  readonly directory: string;
  /**
   * The maximum number of threads for OPRF arithmetic; the number of cores by default. With 0, the arithmetic
   * blocks the main thread.
   */
  readonly threads?: number | undefined;
  /**
   * The milliseconds without a reply after which a server is reported as silent. The default is 10Δ, but at
   * least 30 s.
   */
  readonly patienceMs?: number | undefined;
  /** The wall clock by which the server credits its downtime when it starts, in Unix milliseconds; `Date.now` by default. */
  readonly now?: (() => number) | undefined;
  /** Receives OPRF events. If it throws, the node stops. */
  readonly onEvent?: (event: OprfEvent) => void;
}

/** An event of a node's OPRF client or server. Banks are named by index. */
export type OprfEvent =
  /** `done` of the `total` outputs that a dataset lacked have been obtained and stored. */
  | { readonly type: 'progress'; readonly done: number; readonly total: number }
  /** The bank can pay for a dataset. About `left` tokens will remain, which `isLow` if it is less than one allowance. */
  | { readonly type: 'funded'; readonly left: number; readonly isLow: boolean }
  /** The servers grant no more evaluations for now. The node keeps what it has, and retries by itself. */
  | ({ readonly type: 'waiting' } & OprfWait)
  /** A server signed a false answer. The evidence is for `verifyOprfEvidence`; the node does not store it. */
  | { readonly type: 'evidence'; readonly server: number; readonly evidence: Uint8Array }
  /** A server has not replied for `patienceMs`. This is not proof of a fault. */
  | { readonly type: 'silent'; readonly server: number }
  /** A message was dropped. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string }
  /** This server's counts are damaged, so it has started with full buckets. */
  | { readonly type: 'counts-lost' }
  /** Only `kept` of the stored elements are usable. The others are requested again. */
  | { readonly type: 'cache-dropped'; readonly reason: 'damaged' | 'other-key'; readonly kept: number };

/** A bank's wait for evaluations that the servers do not grant yet. */
export interface OprfWait {
  /** The number of OPRF outputs that the dataset still lacks. */
  readonly lacking: number;
  /** The names of the banks whose servers report too few tokens. */
  readonly refusedBy: readonly string[];
  /** The top-up with which each of these servers could pay for the dataset; 0 if there is no such server. */
  readonly shortfall: number;
}

/** The result of requesting the evaluations for one dataset. */
export interface OprfEvaluationResult {
  /**
   * The outcome: `done` if every record has its outputs, `superseded` if another dataset was passed, or `exhausted` if
   * the bank cannot spare the tokens for a prefetch.
   */
  readonly end: 'done' | 'superseded' | 'exhausted';
  /** The number of new outputs obtained. */
  readonly obtained: number;
}

/** The state of a bank's OPRF client and server. It contains no secret. */
export interface OprfStatus {
  /** The evaluations that this bank's server has granted to each bank; empty without a key share. */
  readonly usage: readonly OprfUsage[];
  /** The number of cached OPRF elements. */
  readonly cached: number;
  /** Whether the bank has not yet contributed records to an epoch under this key. */
  readonly isFirst: boolean;
  /** The name of the Ristretto implementation in use; null before the first job. */
  readonly backend: string | null;
  /** The number of threads started for OPRF arithmetic. */
  readonly threads: number;
}

/**
 * The OPRF interface of a node. Methods reject with {@link OprfHostError}, or with the error that stopped the
 * node.
 */
export interface NodeOprf {
  /**
   * Obtains the OPRF outputs that these plain claims lack, ahead of their epoch. Otherwise `reconcile`
   * obtains them, and starts that much later than the other banks. It waits until all have arrived: while
   * it saves tokens, and while more than f servers are silent. A prefetch does not wait for tokens.
   */
  evaluate(claims: Claims, isPrefetch?: boolean): Promise<OprfEvaluationResult>;
  /** Durably adds tokens for the bank with this index at this bank's server. Invalid arguments stop the node. */
  topUp(bank: number, tokens: number): Promise<void>;
  /**
   * Returns the publicly verifiable transcript of the OPRF evaluation of a plain 32-byte key digest. A
   * receipt of absence needs it, and `verifyOprfTranscript` checks it. It costs one evaluation. It waits
   * for this bank's other requests, and costs another evaluation if one for a dataset interrupts it.
   */
  transcript(keyDigest: Uint8Array): Promise<Uint8Array>;
  /** Returns the state of the client and server. */
  status(): Promise<OprfStatus>;
}

/** The code under which a host reports a dropped message, by the reason that its client or server gives. */
export const DROP_CODES = { unsigned: 'OPRF_UNSIGNED', misdirected: 'OPRF_MISDIRECTED' } as const;

/** An error of a node's OPRF host. Its files throw `LogError`, and its state machines `OprfProtocolError`. */
export interface OprfHostError {
  /**
   * The kind of failure.
   * - `OPRF_MISCONFIGURED`: the options or records do not fit the manifest.
   * - `OPRF_UNAVAILABLE`: the budget is used up, no quorum has answered in time, or other requests are running.
   * - `OPRF_THREAD_FAILED`: a worker thread died, which stops the node.
   */
  readonly code: 'OPRF_MISCONFIGURED' | 'OPRF_UNAVAILABLE' | 'OPRF_THREAD_FAILED';
  /** A human-readable explanation. */
  readonly reason: string;
}

/** Creates an {@link OprfHostError}. */
export const oprfHostError = (code: OprfHostError['code'], reason: string): ConcordatError<OprfHostError> =>
  new ConcordatError<OprfHostError>({ code, reason }, `OPRF: ${reason}`);
