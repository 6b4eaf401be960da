/** A pass with a key: rows with equal keys are paired, and then compared field by field. */

import {
  type Comparison,
  isTolerated,
  type KeyPass,
  type MatchingRules,
  positionOf,
} from '../../../data/matching-rules/rules.js';
import { abs } from '../../../data/schema/integer.js';
import type { Value } from '../../../data/schema/value.js';
import {
  bucketsBy,
  bySide,
  type Candidate,
  filledIn,
  hasBothSides,
  isOpen,
  type Link,
  type Pairing,
  tie,
} from './candidates.js';

/**
 * If both parties have more unequal rows than this under one key, the rows are ambiguous without being compared.
 * The work of a pass is therefore at most this many comparisons for each row.
 */
const MAX_ROWS_PER_KEY = 16;

/**
 * Runs a pass with a key. Under each key, rows that are within tolerance of each other are reconciled, nearest
 * first. What remains is paired with differences if each party has one candidate, and is otherwise ambiguous.
 */
export function runKeyPass(
  rules: MatchingRules,
  pass: KeyPass,
  open: readonly Candidate[],
  pairing: Pairing,
): void {
  for (const bucket of bucketsBy(filledIn(open, pass.key), pass.key, 2)) {
    if (bucket.length > 2) pairing.pairNearest(linksIn(rules, pass, bucket));
    const rest = bucket.filter(isOpen);
    if (!hasBothSides(rest)) continue;
    if (rest.length > 2) tie(rest);
    else pairing.pair(rest, false, differencesOf(pass, rest[0]!, rest[1]!));
  }
}

const differencesOf = ({ comparisons }: KeyPass, a: Candidate, b: Candidate): number[] =>
  comparisons
    .filter((each) => !isTolerated(each, a.values[each.field] as Value, b.values[each.field] as Value))
    .map(({ field }) => field);

function linksIn({ amount, mirrors }: MatchingRules, pass: KeyPass, bucket: readonly Candidate[]): Link[] {
  const { first, second } = bySide(bucket);
  if (Math.min(first.length, second.length) > MAX_ROWS_PER_KEY) return [];
  // The amount decides first, as in T2S. Swapped fields have no order on which the parties agree.
  const measured = pass.comparisons
    .filter(({ tiers, field }) => tiers.length > 0 && mirrors[field]?.type !== 'swap')
    .sort((a, b) => Number(b.field === amount) - Number(a.field === amount));
  const distanceIn = (comparison: Comparison, ends: readonly Candidate[]): bigint => {
    const [a, b] = ends.map(({ values }) => values[comparison.field]);
    if (typeof a !== 'bigint' || typeof b !== 'bigint') return 0n;
    return abs(positionOf(comparison, a) - positionOf(comparison, b));
  };
  return first
    .flatMap((a) => second.filter((b) => differencesOf(pass, a, b).length === 0).map((b) => [a, b]))
    .map((ends) => ({ ends, distances: measured.map((each) => distanceIn(each, ends)) }));
}
