/** Scores the matcher against the truth of two generated books. */

import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { canonicalRows } from '../../../src/matching/core/exchange/row-codec.js';
import { leavesOf } from '../../../src/matching/core/matcher/candidates.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { findMentions } from '../../../src/matching/core/matcher/mentions.js';
import { findOffsets } from '../../../src/matching/core/matcher/preparation.js';
import { mapSides, SIDES, type Side } from '../../../src/matching/core/rows.js';
import type { GeneratedBooks } from './generate-books.js';

/** The quality of the automatic matches. Pairs with differences are breaks, and do not count as matched. */
export interface MatcherScore {
  /** The share of all rows that were reconciled. Rows without a partner count against it. */
  readonly matchedShare: number;
  /** The share of the matches whose rows all record one payment. */
  readonly precision: number;
  /** The right matches and the right proposals, as a share of the payments that both banks have booked. */
  readonly coverage: number;
  readonly ambiguousRows: number;
}

/**
 * Runs the matcher on the books of two banks. A row that is equal in all shared fields and its text to one of a payment's rows
 * may stand in for it, since nothing could tell the two apart.
 */
export function scoreMatcher({ schema, books, truth }: GeneratedBooks): MatcherScore {
  const rules = matchingRules(schema);
  const [one, other] = books.values();
  const sides = {
    first: canonicalRows(rules, one!, 'first'),
    second: canonicalRows(rules, other!, 'second'),
  };
  const contents = (side: Side, index: number): string =>
    `${side} ${sides[side].shared[index]} ${sides[side].own[index]!.values[rules.referenceIn!]}`;
  const paymentsWith = new Map<string, number[]>();
  for (const side of SIDES)
    for (const [index, { id }] of sides[side].own.entries()) {
      const key = contents(side, index);
      paymentsWith.set(key, [...(paymentsWith.get(key) ?? []), truth.get(id)!.payment]);
    }

  // As in a book, a booking and its reversal are not offered.
  const rows = mapSides((side) => sides[side].shared);
  const handOnly = mapSides((side) => findOffsets(rules, rows[side]).flat());
  const mentions = mapSides((side) =>
    findMentions(rules, rows, side, (index) => sides[side].own[index]!.values),
  );
  const result = matchRows(rules, rows, [], { handOnly, mentions });
  const { ambiguous, proposals } = result;
  const paymentsOf = (match: Record<Side, readonly number[]>) =>
    SIDES.flatMap((side) => match[side].map((i) => paymentsWith.get(contents(side, i))!));
  const isRight = (rows: readonly number[][]) =>
    rows[0]!.some((payment) => rows.every((payments) => payments.includes(payment)));
  const reconciled = Array.from(leavesOf(result), ([, match]) => paymentsOf(match));
  const correct = reconciled.filter(isRight);
  const [ofFirst, ofSecond] = SIDES.map(
    (side) => new Set(sides[side].own.map(({ id }) => truth.get(id)!.payment)),
  );
  return {
    matchedShare: reconciled.reduce((sum, rows) => sum + rows.length, 0) / truth.size,
    precision: correct.length / reconciled.length,
    coverage:
      (correct.length + proposals.map(paymentsOf).filter(isRight).length) /
      [...ofFirst!].filter((each) => ofSecond!.has(each)).length,
    ambiguousRows: ambiguous.first.length + ambiguous.second.length,
  };
}
