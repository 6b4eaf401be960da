/**
 * The types that the parts of bilateral matching share.
 *
 * Of two banks, the **first** is the one whose name sorts first, by UTF-16 code units. Everything that a pair
 * exchanges, matches and signs is in the first bank's orientation: the second bank mirrors its rows before.
 */

import type { Value } from '../../data/schema/value.js';

/** One of a party's rows, as the party has booked it. */
export interface BookRow {
  /** The bank's identifier of the row. It is unique among the bank's rows, and never leaves the bank. */
  readonly id: string;
  /** The name of the other party, which need not be a member of the consortium. */
  readonly counterparty: string;
  /** The values of all fields, in the order of the schema. */
  readonly values: readonly Value[];
  /** The line of the export in which the row was last read, if it came from a file. */
  readonly line?: number | undefined;
  /** Whether the bank marks the entry as a reversal. The rows of a table have no such mark. */
  readonly isReversal?: boolean | undefined;
}

/** A row as the other party sees it: the values in the order of the schema, with null in each field that is not shared. */
export type SharedRow = readonly Value[];

/** One thing for each bank of a pair. */
export interface BothSides<T> {
  /** The side of the bank whose name sorts first. */
  readonly first: T;
  /** The side of the other bank. */
  readonly second: T;
}

/** An account and its currency as text. A part is null if the rules have no field for it. */
export interface Account {
  readonly account: string | null;
  readonly currency: string | null;
}

/** The totals of the reconciled rows of one account. Amounts are in this bank's orientation: negative if it pays. */
export interface ReconciledTotal extends Account {
  readonly ours: bigint;
  readonly theirs: bigint;
}

/**
 * The way in which rows were paired. Every kind but `with-differences` reconciles its rows.
 *
 * - `exact`: two rows are equal in all shared fields, after mirroring.
 * - `within-tolerance`: two rows differ, but only as a pass allows.
 * - `with-differences`: the rows belong together, but differ by more than the rules allow. They are a break.
 * - `grouped`: at least one party has several rows, and the amounts add up.
 * - `manual`: both parties have approved the match.
 * @category Matching rows
 * @experimental
 */
export type MatchKind = 'exact' | 'within-tolerance' | 'with-differences' | 'grouped' | 'manual';

/** Rows of the two sides that belong together. Each side has at least one, named by its index in that side's list. */
export interface IndexedMatch extends BothSides<readonly number[]> {
  /** The way in which the rows were paired. */
  readonly kind: MatchKind;
  /** The index in the rules of the pass that found the match, or null for an exact or manual match. */
  readonly pass: number | null;
  /** The fields that were compared and are not within their tolerance, ascending. */
  readonly differences: readonly number[];
}

/** Open rows that may belong together, for a person to confirm. A row is in at most one proposal. */
export interface IndexedProposal extends BothSides<readonly number[]> {
  /** The index of the pass that paired the rows, or null if the search for near misses did. */
  readonly pass: number | null;
  /** `MatchProposal` has all but `worse`: a row's withdrawn match was better than this one. */
  readonly reason: 'pass' | 'worse' | 'typo' | 'same-amount' | 'sum';
  /** The shared fields in which the rows differ, ascending. Amounts are compared in total. */
  readonly differences: readonly number[];
}

/** The matcher's result for one pair. Every row is in exactly one match, or is ambiguous, or is unpaired. */
export interface PairMatches {
  /** The exact matches: row `first[i]` equals row `second[i]`. They are nearly all matches, so none is an object. */
  readonly equal: BothSides<Uint32Array>;
  /** The other matches. The order of both lists depends only on the contents of the rows. */
  readonly matches: readonly IndexedMatch[];
  /** The rows that tied between unequal candidates, and those candidates. */
  readonly ambiguous: BothSides<readonly number[]>;
  /** All other rows. */
  readonly unpaired: BothSides<readonly number[]>;
  /** The proposals among the ambiguous and the unpaired rows. They are not signed. */
  readonly proposals: readonly IndexedProposal[];
  /** False if the search for near misses used up its steps. */
  readonly hasAllProposals: boolean;
}

/**
 * A match that people at one bank have approved. It takes effect in the first result for which both banks offer it. Rows
 * are named by their contents, because neither bank knows the other's ids.
 */
export type ManualMatch = BothSides<readonly SharedRow[]>;

/** The name of a match within its pair: the period of its result, and its place among that result's leaves. */
export interface MatchName {
  readonly period: number;
  readonly leaf: number;
}

/** A bank's request to dissolve a standing match, because a row has changed or, with `byHand`, a person has said so. */
export interface Withdrawal extends MatchName {
  readonly byHand: boolean;
}

/** A withdrawn match, with its rows. */
export interface DissolvedMatch extends Withdrawal, ManualMatch, Pick<IndexedMatch, 'kind' | 'pass'> {
  /** The banks that have asked for the withdrawal. */
  readonly by: 'us' | 'them' | 'both';
}

/**
 * For each row of a withdrawn match, by its side and values: the latest pass, and the largest differences in amount and in
 * date, with which it may close again without a person.
 */
export type Ceilings = ReadonlyMap<string, readonly bigint[]>;

/** The effects of withdrawals on later matches. They name only open rows, so they cannot outgrow a period's offers. */
export interface Restrictions {
  /** The matches that a person has undone. Only a manual match may take their rows. */
  readonly undone: readonly ManualMatch[];
  readonly ceilings: Ceilings;
}

/** The terms that both banks have announced for a period. */
export interface PeriodTerms {
  readonly withdrawals: BothSides<readonly Withdrawal[]>;
  /** The day of each bank's reading, since 1970-01-01. A bank can vouch only for its own. */
  readonly days: BothSides<number>;
  readonly isRestart: boolean;
}

/** A bank's input for one counterparty in one period. */
export interface PairInput {
  /** The open rows, and those that the withdrawals free, oldest first. */
  readonly rows: readonly BookRow[];
  /** The manual matches that this bank has approved, and that have not yet taken effect. */
  readonly manual: readonly ManualMatch[];
  /** The matches that the period withdraws. A restart lists none, and dissolves all. */
  readonly withdrawn: readonly DissolvedMatch[];
  /** The counterparty's withdrawals that wait for this bank's consent, because their matches are old. */
  readonly requested: readonly MatchName[];
  /** The number of withdrawals that name no standing match, and are ignored. */
  readonly unknown: number;
  /** Whether a withdrawal is in time by its bank's days and too late by the other's. Then the period has no result. */
  readonly isDisputed: boolean;
  /** The restrictions that earlier periods have left. */
  readonly restrictions: Restrictions;
  /** The agreed balance of the matches that stand. In it, `ours` is the first bank's total and `theirs` the second's. */
  readonly agreed: readonly ReconciledTotal[];
}

/** The details of a pair result, as one of its two banks has them. `restrictions` and `agreed` are those after it. */
export interface PairOutcome extends Omit<PairInput, 'rows' | 'manual' | 'isDisputed'> {
  /** The number of the pair's period, from 1. */
  readonly period: number;
  /** The day of each bank's reading, since 1970-01-01. */
  readonly days: BothSides<number>;
  readonly isRestart: boolean;
  /** The name of the other bank. */
  readonly counterparty: string;
  /** The side of this bank. */
  readonly side: keyof BothSides<unknown>;
  /** The rows of both banks, in the first bank's orientation. Each list is in canonical order. */
  readonly rows: BothSides<readonly SharedRow[]>;
  /** This bank's rows as it booked them, in the order of `rows[side]`. */
  readonly ownRows: readonly BookRow[];
  /** The matcher's result, whose indexes refer to `rows`. */
  readonly matches: PairMatches;
  /** The manual matches that both banks offered, and that took effect. */
  readonly manual: readonly ManualMatch[];
}
