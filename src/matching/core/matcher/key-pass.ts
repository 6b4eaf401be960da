/** A pass with a key: rows with equal keys are paired, and then compared field by field. */

import { isTolerated, type KeyPass } from '../../../data/schema/matching/rules.js';
import type { Value } from '../../../data/schema/value.js';
import {
  bucketsBy,
  bySide,
  type Candidate,
  filledIn,
  hasBothSides,
  isOpen,
  type Pairing,
  tie,
} from './candidates.js';

/**
 * If both parties have more unequal rows than this under one key, the rows are ambiguous without being compared.
 * The work of a pass is therefore at most this many comparisons for each row.
 */
const MAX_ROWS_PER_KEY = 16;

/**
 * Runs a pass with a key. Under each key, rows that are within tolerance of each other and of nothing else are
 * reconciled. What remains is paired with differences if each party has one candidate, and is otherwise ambiguous.
 */
export function runKeyPass(pass: KeyPass, open: readonly Candidate[], pairing: Pairing): void {
  for (const bucket of bucketsBy(filledIn(open, pass.key), pass.key, 2)) {
    if (bucket.length > 2) reconcileTolerated(pass, bucket, pairing);
    const rest = bucket.filter(isOpen);
    if (!hasBothSides(rest)) continue;
    if (rest.length > 2) tie(rest);
    else pairing.pair(rest[0]!, rest[1]!, differencesOf(pass, rest[0]!, rest[1]!));
  }
}

const differencesOf = ({ comparisons }: KeyPass, a: Candidate, b: Candidate): number[] =>
  comparisons
    .filter((each) => !isTolerated(each, a.values[each.field] as Value, b.values[each.field] as Value))
    .map(({ field }) => field);

function reconcileTolerated(pass: KeyPass, bucket: readonly Candidate[], pairing: Pairing): void {
  const { first, second } = bySide(bucket);
  if (Math.min(first.length, second.length) > MAX_ROWS_PER_KEY) return;
  const partners = new Map(bucket.map((candidate) => [candidate, [] as Candidate[]]));
  for (const a of first)
    for (const b of second) {
      if (differencesOf(pass, a, b).length > 0) continue;
      partners.get(a)!.push(b);
      partners.get(b)!.push(a);
    }
  for (const [candidate, tolerated] of partners) {
    if (tolerated.length === 0) continue;
    const partner = tolerated[0]!;
    if (tolerated.length === 1 && partners.get(partner)!.length === 1) pairing.pair(candidate, partner);
    else tie([candidate]);
  }
}
