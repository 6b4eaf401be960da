/**
 * The types that the parts of bilateral matching share.
 *
 * Of two banks, the **first** is the one whose name sorts first, by UTF-16 code units. Everything that a pair
 * exchanges, matches and signs is in the first bank's orientation: the second bank mirrors its rows before.
 */

import type { Value } from '../../data/schema/value.js';

/**
 * One of a party's rows for {@link simulateMatching}, as the party has booked it.
 *
 * @category Simulating
 * @experimental
 */
export interface BookRow {
  /** The bank's identifier of the row. It is unique among the bank's rows, and never leaves the bank. */
  readonly id: string;
  /** The name of the other party, which need not be a member of the consortium. */
  readonly counterparty: string;
  /** The values of all fields, in the order of the schema. */
  readonly values: readonly Value[];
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

/** All kinds of match. */
export const MATCH_KINDS = [
  'exact',
  'within-tolerance',
  'with-differences',
  'grouped',
  'manual',
] as const satisfies readonly MatchKind[];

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

/** The matcher's result for one pair. Every row is in exactly one match, or is ambiguous, or is unpaired. */
export interface PairMatches {
  /** The matches, in an order that depends only on the contents of the rows. */
  readonly matches: readonly IndexedMatch[];
  /** The rows that tied between unequal candidates, and those candidates. */
  readonly ambiguous: BothSides<readonly number[]>;
  /** The rows for which no pass found a partner. */
  readonly unpaired: BothSides<readonly number[]>;
}

/**
 * A manual match, or the reversal of one, that a maker and a checker at one bank have approved. It takes effect in
 * the first confirmed pair result for which both banks offer it. Rows are named by their contents, because neither
 * bank knows the other's ids.
 */
export interface ManualAction extends BothSides<readonly SharedRow[]> {
  /** Whether the rows are matched, or an earlier manual match of them is reversed. */
  readonly type: 'match' | 'reversal';
}

/** A bank's input for one counterparty in one period. */
export interface PairInput {
  /** The open rows. */
  readonly rows: readonly BookRow[];
  /** The manual actions that this bank has approved, and that have not yet taken effect. */
  readonly manual: readonly ManualAction[];
}

/** The details of a pair result, as one of its two banks has them. */
export interface PairOutcome {
  /** The number of the period, from 1. */
  readonly period: number;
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
  /** The manual actions that both banks offered, and that took effect. */
  readonly manual: readonly ManualAction[];
}
