import type { DecisionGuarantee, DecisionRule } from './rules.js';
import type { DecisionTerms } from './terms.js';
import type { ChangedVote, DecisionChoice, DecisionVote } from './votes.js';

/** A question, as each bank's host puts it to its own bank. */
export interface DecisionOptions {
  /** Names the decision, 1 to 128 bytes; never used again. */
  readonly id: string;
  /** The question, up to 4,096 bytes. */
  readonly subject: string;
  /** `byzantineRule` by default. */
  readonly rule?: DecisionRule | undefined;
  /** Rounds of an attempt, 3 to 15; 3 by default. */
  readonly rounds?: number | undefined;
  /** Milliseconds from this bank's vote, or restart, until it reports `timeout`; 30,000 by default. Not part of the terms. */
  readonly timeoutMs?: number | undefined;
  /** After a crash: all that this decision asked to persist, in order. A bank that votes again without it is one of the f faulty. */
  readonly log?: readonly Uint8Array[] | undefined;
}

/** What a host tells a decision. */
export type DecisionInput =
  /** The bank's opinion in an attempt, from 1 and later than its last. A bank that is locked votes for its lock instead. */
  | {
      readonly type: 'vote';
      readonly attempt: number;
      readonly choice: DecisionChoice;
      readonly reason: string;
    }
  /** Bytes from another bank, untrusted. `from` says whom to answer, and is not what makes a vote count. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer that it set has run out. */
  | { readonly type: 'timer'; readonly id: string }
  /** Once, after it was made from a log: it says again what it had said. */
  | { readonly type: 'resume' };

/**
 * Only `approved` and `rejected` are certified and final. The others are one bank's view of one attempt, and yield to a certificate.
 * `pending`: a quorum is within reach and there is time. When that ends: `blocked`, n − t + 1 banks reject; else `undecided`, too few
 * are left for either outcome; else `timeout`.
 */
export type DecisionOutcome = 'approved' | 'rejected' | 'pending' | 'blocked' | 'undecided' | 'timeout';

/** What a decision tells its host, to be acted on once the step's `persist` is durable. */
export type DecisionOutput =
  /** The outcome has changed. A final one is told again after a restart. */
  | { readonly type: 'outcome'; readonly outcome: DecisionOutcome }
  /** f + 1 banks, so an honest one, have reached this attempt: the host should vote in it. */
  | { readonly type: 'invited'; readonly attempt: number }
  /** A bank is proven faulty. */
  | { readonly type: 'faulty'; readonly bank: number; readonly proof: ChangedVote }
  /** A message was read no further than what is wrong in it. */
  | { readonly type: 'refused'; readonly from: number; readonly reason: string };

/** What of a decision can be shown to others. */
export interface DecisionRecord {
  /** What was asked. */
  readonly terms: DecisionTerms;
  /** A quorum's votes of the last round, ascending by bank; null while nothing is final. */
  readonly certificate: readonly DecisionVote[] | null;
  /** One for each bank that is proven faulty, ascending. */
  readonly proofs: readonly ChangedVote[];
}

/** Where a decision stands at one bank. */
export interface DecisionResult extends DecisionRecord, DecisionGuarantee {
  /** Final only with a certificate. */
  readonly outcome: DecisionOutcome;
  /** The last attempt that this bank voted in; 0 before the first. */
  readonly attempt: number;
  /** A vote of each bank that was heard in that attempt and is not proven faulty. */
  readonly votes: readonly DecisionVote[];
  /** What it would vote in a new attempt whatever its opinion; null when it is free. */
  readonly lockedOn: DecisionChoice | null;
}
