/** Scores the matcher against the truth of two generated books. */

import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { canonicalRows, SIDES, type Side } from '../../../src/matching/core/rows.js';
import type { GeneratedBooks } from './generate-books.js';

/** The quality of the automatic matches. Pairs with differences are breaks, and do not count as matched. */
export interface MatcherScore {
  /** The share of all rows that were reconciled. Rows without a partner count against it. */
  readonly matchedShare: number;
  /** The share of the matches whose rows all record one payment. */
  readonly precision: number;
  readonly ambiguousRows: number;
}

/**
 * Runs the matcher on the books of two banks. A row that is equal in all shared fields to one of a payment's rows
 * may stand in for it, since nothing could tell the two apart.
 */
export function scoreMatcher({ schema, books, truth }: GeneratedBooks): MatcherScore {
  const rules = matchingRules(schema);
  const [one, other] = books.values();
  const sides = {
    first: canonicalRows(rules, one!, 'first'),
    second: canonicalRows(rules, other!, 'second'),
  };
  const contents = (side: Side, index: number): string => `${side} ${sides[side].shared[index]}`;
  const paymentsWith = new Map<string, number[]>();
  for (const side of SIDES)
    for (const [index, { id }] of sides[side].own.entries()) {
      const key = contents(side, index);
      paymentsWith.set(key, [...(paymentsWith.get(key) ?? []), truth.get(id)!.payment]);
    }

  const { matches, ambiguous } = matchRows(rules, { first: sides.first.shared, second: sides.second.shared });
  const reconciled = matches
    .filter(({ kind }) => kind !== 'with-differences')
    .map((match) => SIDES.flatMap((side) => match[side].map((i) => paymentsWith.get(contents(side, i))!)));
  const correct = reconciled.filter((rows) =>
    rows[0]!.some((payment) => rows.every((payments) => payments.includes(payment))),
  );
  return {
    matchedShare: reconciled.reduce((sum, rows) => sum + rows.length, 0) / truth.size,
    precision: correct.length / reconciled.length,
    ambiguousRows: ambiguous.first.length + ambiguous.second.length,
  };
}
