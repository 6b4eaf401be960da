/**
 * The matcher: a pure function from the rows of two parties to their matches. It applies manual matches, pairs
 * equal rows, runs the passes of the rules on what is left, and finally enforces the cap on tolerated differences.
 *
 * Both banks sign the result, so it uses only integers, and no choice depends on the order of the rows or on which
 * party is first. Where it would have to choose, the rows are ambiguous. Each pass takes O(n log n) comparisons for
 * any input, because the counterparty chooses half of the rows.
 */

import { compareValues } from '../../../data/resolve/field-claims.js';
import { abs } from '../../../data/schema/integer.js';
import type { MatchingRules } from '../../../data/schema/matching/rules.js';
import type { Value } from '../../../data/schema/value.js';
import { compareRows, SIDES, type Side } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, IndexedMatch, ManualAction, PairMatches, SharedRow } from '../types.js';
import { bucketsBy, type Candidate, hasBothSides, isOpen, NO_DIFFERENCES, Pairing } from './candidates.js';
import { runEqualPass } from './equal-pass.js';
import { runKeyPass } from './key-pass.js';

type PairRows = BothSides<readonly SharedRow[]>;

/**
 * Matches the rows of a pair. Both lists must be in the first bank's orientation. Of rows that are equal in all
 * shared fields, the earlier ones are matched first. Otherwise the order of the lists changes only the indexes.
 *
 * Manual matches come first, in the given order. One takes effect if it has rows on both sides, all of them are
 * still open, and they have one currency and account; `takesEffect` lists those. Reversals do not concern the matcher.
 */
export function matchRows(
  rules: MatchingRules,
  rows: PairRows,
  manual: readonly ManualAction[] = [],
): PairMatches & { readonly takesEffect: readonly ManualAction[] } {
  const matches: IndexedMatch[] = [];
  const takesEffect = manual.length === 0 ? [] : matchManually(rules, rows, manual, matches);
  const candidates = matchEqualRows(rules, rows, matches);
  let open = candidates;
  for (const [number, pass] of rules.passes.entries()) {
    if (!hasBothSides(open)) break;
    const pairing = new Pairing(number, matches);
    if (pass.type === 'key') runKeyPass(pass, open, pairing);
    else runEqualPass(rules, pass, open, pairing);
    open = open.filter(isOpen);
  }
  enforceCap(rules, rows, matches);
  const ambiguous = lastRows(candidates, (each) => each.ambiguous);
  const unpaired = lastRows(open, ({ indexes, taken }) => indexes.length - taken);
  return { matches, ambiguous, unpaired, takesEffect };
}

/** Collects the last rows of each candidate, as many as `count` says. */
function lastRows(candidates: readonly Candidate[], count: (candidate: Candidate) => number) {
  const rows = { first: [] as number[], second: [] as number[] };
  for (const candidate of candidates)
    for (let i = count(candidate); i > 0; i--) rows[candidate.side].push(candidate.indexes.at(-i)!);
  return rows;
}

/** Returns the first place in `order` whose row is not below `row`. */
function lowerBound(rows: readonly SharedRow[], order: Uint32Array, row: SharedRow): number {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareRows(rows[order[middle]!]!, row) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Adds the manual matches that can take effect, and returns them. */
function matchManually(
  { shared, currency, account }: MatchingRules,
  rows: PairRows,
  manual: readonly ManualAction[],
  matches: IndexedMatch[],
): ManualAction[] {
  const order = { first: sortRows(rows.first, shared).order, second: sortRows(rows.second, shared).order };
  // The number of rows that are taken from each run of equal rows, by the place at which the run starts.
  const taken = { first: new Map<number, number>(), second: new Map<number, number>() };
  return manual.filter((action) => {
    if (action.type !== 'match' || action.first.length === 0 || action.second.length === 0) return false;
    const named = [...action.first, ...action.second];
    for (const field of [currency, account])
      if (field !== null && named.some((row) => row[field] !== named[0]![field])) return false;
    const found = { first: [] as number[], second: [] as number[] };
    const takenAfter = { first: new Map<number, number>(), second: new Map<number, number>() };
    for (const side of SIDES)
      for (const row of action[side]) {
        const start = lowerBound(rows[side], order[side], row);
        const count = takenAfter[side].get(start) ?? taken[side].get(start) ?? 0;
        const index = order[side][start + count];
        if (index === undefined || compareRows(rows[side][index]!, row) !== 0) return false;
        takenAfter[side].set(start, count + 1);
        found[side].push(index);
      }
    for (const side of SIDES) {
      for (const [start, count] of takenAfter[side]) taken[side].set(start, count);
      found[side].sort((a, b) => a - b);
    }
    matches.push({ kind: 'manual', pass: null, differences: NO_DIFFERENCES, ...found });
    return true;
  });
}

/**
 * Adds a match for each two equal rows that are not yet in one of `matches`. Returns the remaining rows as
 * candidates, in canonical order.
 */
function matchEqualRows({ shared }: MatchingRules, rows: PairRows, matches: IndexedMatch[]): Candidate[] {
  const offset = rows.first.length;
  const { order, isTied } = sortRows(rows.first.concat(rows.second), shared);
  const isMatched = new Uint8Array(order.length);
  for (const { first, second } of matches) {
    for (const index of first) isMatched[index] = 1;
    for (const index of second) isMatched[offset + index] = 1;
  }
  const candidates: Candidate[] = [];
  const keep = (side: Side, places: Uint32Array, less: number): void => {
    const indexes: number[] = new Array(places.length);
    for (let i = 0; i < places.length; i++) indexes[i] = places[i]! - less;
    // Copies lie together in memory, which makes the passes faster.
    const values = rows[side][indexes[0]!]!.slice();
    candidates.push({ side, values, indexes, members: null, taken: 0, ambiguous: 0 });
  };
  for (let next = 0; next < order.length; ) {
    // The open rows of a run of equal rows move to its front. The sort is stable, so the first bank's come first.
    const start = next;
    let middle = start;
    let end = start;
    do {
      const index = order[next++]!;
      if (isMatched[index]) continue;
      order[end++] = index;
      if (index < offset) middle = end;
    } while (isTied[next]);
    const pairs = Math.min(middle - start, end - middle);
    for (let i = 0; i < pairs; i++) {
      const first = [order[start + i]!];
      const second = [order[middle + i]! - offset];
      matches.push({ kind: 'exact', pass: null, differences: NO_DIFFERENCES, first, second });
    }
    if (start + pairs < middle) keep('first', order.subarray(start + pairs, middle), 0);
    if (middle + pairs < end) keep('second', order.subarray(middle + pairs, end), offset);
  }
  return candidates;
}

/** A match in which the rules tolerated a difference of the amounts. */
interface ToleratedMatch {
  /** The place of the match in its list. */
  readonly index: number;
  /** One of the match's rows, which gives its currency. */
  readonly values: SharedRow;
  /** The magnitude of the difference. */
  readonly size: bigint;
}

/** Returns the matches whose amounts differ within a tolerance, in one list for each currency. */
function toleratedByCurrency(rules: MatchingRules, rows: PairRows, matches: readonly IndexedMatch[]) {
  const tolerated: ToleratedMatch[] = [];
  for (const [index, match] of matches.entries()) {
    if (match.kind !== 'within-tolerance' && match.kind !== 'grouped') continue;
    let difference = 0n;
    for (const row of match.first) difference += rows.first[row]![rules.amount] as bigint;
    for (const row of match.second) difference -= rows.second[row]![rules.amount] as bigint;
    const size = abs(difference);
    if (size > 0n) tolerated.push({ index, values: rows.first[match.first[0]!]!, size });
  }
  return bucketsBy(tolerated, rules.currency === null ? [] : [rules.currency]);
}

/**
 * Returns the sum of the magnitudes of the tolerated differences of amounts, for each currency that has any. The
 * currency is null if the rules name none.
 */
export const toleratedTotals = (
  rules: MatchingRules,
  rows: PairRows,
  matches: readonly IndexedMatch[],
): { readonly currency: Value; readonly total: bigint }[] =>
  toleratedByCurrency(rules, rows, matches).map((tolerated) => ({
    currency: rules.currency === null ? null : tolerated[0]!.values[rules.currency]!,
    total: tolerated.reduce((sum, { size }) => sum + size, 0n),
  }));

/**
 * Turns tolerated matches into breaks, largest difference first, until the rest is within `maxToleratedTotal`.
 * Equal differences share their fate, since nothing but the order of the rows could choose among them.
 */
function enforceCap(rules: MatchingRules, rows: PairRows, matches: IndexedMatch[]): void {
  const cap = rules.maxToleratedTotal;
  if (cap === null) return;
  for (const tolerated of toleratedByCurrency(rules, rows, matches)) {
    let total = 0n;
    const firstBeyond = tolerated
      .sort((a, b) => compareValues(a.size, b.size))
      .find(({ size }) => {
        total += size;
        return total > cap;
      });
    if (!firstBeyond) continue;
    for (const { index, size } of tolerated)
      if (size >= firstBeyond.size)
        matches[index] = { ...matches[index]!, kind: 'with-differences', differences: [rules.amount] };
  }
}
