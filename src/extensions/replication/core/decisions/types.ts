/** The options, inputs, outputs and results that a decision exchanges with its host. */

import type { DecisionGuarantee, DecisionRule, DecisionTerms } from './terms.js';
import type { ChangedVote, DecisionChoice, DecisionVote } from './votes.js';

/** The question to decide. Each bank's host passes the same terms to its own bank. */
export interface DecisionOptions {
  /** The decision's id, 1 to 128 bytes. It must never be reused. */
  readonly id: string;
  /** The question, up to 4,096 bytes. */
  readonly subject: string;
  /** The voting rule. The default is the Byzantine quorum. */
  readonly rule?: DecisionRule | undefined;
  /**
   * The number of voting rounds in each attempt to decide, 3 to 15. If an attempt fails, the hosts may start
   * another. Default: 3.
   */
  readonly rounds?: number | undefined;
  /**
   * The milliseconds from this bank's vote or restart until it reports `timeout`. Not part of the signed
   * terms. Default: 30,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * The decision's write-ahead log, after a crash. A bank that votes again without it counts as one of the f
   * faulty banks.
   */
  readonly log?: readonly Uint8Array[] | undefined;
}

/** An event that the host passes to a decision. */
export type DecisionInput =
  /**
   * Votes in an attempt. Attempts are numbered from 1, and this one must be later than the bank's last. If
   * the bank is locked on a choice by a quorum in an earlier attempt, it votes for that instead of `choice`.
   */
  | ({ readonly type: 'vote' } & Pick<DecisionVote, 'attempt' | 'choice' | 'reason'>)
  /** Untrusted bytes from another bank. `from` only says whom to answer; votes count by their signatures. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer that the decision set has expired. */
  | { readonly type: 'timer'; readonly id: string }
  /**
   * Resends the bank's votes, and repeats that of an earlier manifest. Pass it first after restoring from a
   * log.
   */
  | { readonly type: 'resume' };

/**
 * The state of a decision. Only `approved` and `rejected` are certified and final. The others are one bank's
 * view of one attempt, and a certificate overrides them.
 *
 * A decision is `pending` while a quorum is within reach and time remains. After that it is `blocked` if so
 * many banks reject that approval is impossible (more than n − threshold). Otherwise it is `undecided` if too
 * few votes are left for either outcome, and `timeout` if enough are.
 * @category Decisions
 * @experimental
 */
export type DecisionOutcome = 'approved' | 'rejected' | 'pending' | 'blocked' | 'undecided' | 'timeout';

/** An event that a decision reports. The host acts on it once the step's `persist` is durable. */
export type DecisionOutput =
  /** The outcome has changed. A final outcome is reported again after a restart. */
  | { readonly type: 'outcome'; readonly outcome: DecisionOutcome }
  /** At least f + 1 banks, and so an honest one, have reached this attempt. The host should vote in it. */
  | { readonly type: 'invited'; readonly attempt: number }
  /** See {@link DecisionResult.isContested}. */
  | { readonly type: 'contested' }
  /** A bank was proven faulty. */
  | { readonly type: 'faulty'; readonly bank: number; readonly proof: ChangedVote }
  /** A message was invalid. Its contents after the first invalid item were ignored. */
  | { readonly type: 'refused'; readonly from: number; readonly reason: string };

/** @internal The part of a decision that third parties can verify. */
export type DecisionRecord = Pick<DecisionResult, 'terms' | 'certificate' | 'proofs'>;

/**
 * The current state of a decision at one bank.
 * @category Decisions
 * @experimental
 */
export interface DecisionResult extends DecisionGuarantee {
  /** The question and the voting rule. */
  readonly terms: DecisionTerms;
  /** A quorum of last-round votes, sorted by bank, or null while the decision is not final. */
  readonly certificate: readonly DecisionVote[] | null;
  /** @internal One proof for each bank that equivocated, sorted by bank. */
  readonly proofs: readonly ChangedVote[];
  /**
   * The id of the manifest to which the terms and bank indices refer: the certificate's, else the one in
   * force.
   */
  readonly consortiumId: Uint8Array;
  /**
   * Whether the bank holds certificates of two manifests for opposite outcomes. That can happen only if
   * several banks left before they had handed the question over, or more than f were faulty. People must then
   * settle it.
   */
  readonly isContested: boolean;
  /** The outcome, which is final only with a certificate. */
  readonly outcome: DecisionOutcome;
  /** The last attempt in which this bank voted, or 0. */
  readonly attempt: number;
  /** One vote from each bank that voted in that attempt and is not proven faulty. */
  readonly votes: readonly DecisionVote[];
  /** The choice that this bank must vote for in a new attempt, or null if it holds no lock. */
  readonly lockedOn: DecisionChoice | null;
}
