/**
 * The matcher: a pure function from the rows of two parties to their matches. It applies manual matches, pairs
 * equal rows, runs the passes of the rules on what is left, and finally enforces the cap on tolerated differences.
 *
 * Both banks sign the result, so it uses only integers, and no choice depends on the order of the rows or on which
 * party is first. Where it would have to choose, the rows are ambiguous. Each pass takes O(n log n) comparisons for
 * any input, because the counterparty chooses half of the rows.
 */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import { abs } from '../../../data/schema/integer.js';
import type { Value } from '../../../data/schema/value.js';
import { compareRows, mapSides, pick, RowLocator, rowText, SIDES, type Side } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type {
  BothSides,
  IndexedMatch,
  IndexedProposal,
  ManualMatch,
  PairMatches,
  SharedRow,
} from '../types.js';
import {
  bucketsBy,
  type Candidate,
  exactMatch,
  hasBothSides,
  isOpen,
  isReconciling,
  NO_DIFFERENCES,
  Pairing,
} from './candidates.js';
import { runEqualPass } from './equal-pass.js';
import { runKeyPass } from './key-pass.js';
import { suggestMatches } from './suggest.js';

type PairRows = BothSides<readonly SharedRow[]>;
type Indexes = BothSides<readonly number[]>;
type GradedRows = PairRows & Pick<IndexedMatch, 'kind' | 'pass'>;

interface History {
  /** Whether both lists are already in canonical order. */
  readonly isSorted?: boolean;
  readonly handOnly: Indexes;
  readonly withdrawn: readonly GradedRows[];
}

/** The history of rows that no earlier run has seen. */
export const NO_HISTORY: History = { handOnly: { first: [], second: [] }, withdrawn: [] };

/**
 * Matches the rows of a pair. Both lists must be in the first bank's orientation. Of rows that are equal in all
 * shared fields, the earlier ones are matched first. Otherwise the order of the lists changes only the indexes.
 *
 * Manual matches come first, in the given order. One takes effect if it has rows on both sides, all of them are
 * still open, and they have one currency and account; `takesEffect` lists those.
 *
 * @param history `handOnly` has the rows whose match a person has undone, which only a manual match may take. A match
 * that is worse than the one of `withdrawn` which had one of its rows is only proposed.
 */
export function matchRows(
  rules: MatchingRules,
  rows: PairRows,
  manual: readonly ManualMatch[] = [],
  history: History = NO_HISTORY,
): PairMatches & { readonly takesEffect: readonly ManualMatch[] } {
  const matches: IndexedMatch[] = [];
  const order = mapSides((side) =>
    history.isSorted
      ? new Uint32Array(rows[side].length).map((_, index) => index)
      : sortRows(rows[side], rules.shared).order,
  );
  const takesEffect = manual.length === 0 ? [] : matchManually(rules, rows, order, manual, matches);
  const held = mapSides((side) => {
    const matched = new Set(matches.flatMap((each) => each[side]));
    return history.handOnly[side].filter((index) => !matched.has(index));
  });
  let { equal, candidates } = matchEqualRows(rows, order, [...matches, held]);
  const found = { matches: [] as IndexedMatch[], proposed: [] as IndexedMatch[] };
  let open = candidates;
  const undecided = (): Indexes[] => [
    lastRows(candidates, (each) => each.ambiguous),
    ...found.proposed,
    ...found.matches.filter((each) => !isReconciling(each)),
  ];
  for (const [number, pass] of rules.passes.entries()) {
    const rivals =
      pass.propose === 'unless-unique' ? findRivals(rules, rows, equal, open, undecided()) : null;
    if (rivals?.places.size) {
      for (const place of rivals.places) found.proposed.push({ ...exactMatch(equal, place), pass: number });
      equal = mapSides((side) => equal[side].filter((_, place) => !rivals.places.has(place)));
    }
    if (!hasBothSides(open)) continue;
    const pairing = new Pairing(number, pass.propose, found, rivals?.candidates);
    if (pass.type === 'key') runKeyPass(rules, pass, open, pairing);
    else runEqualPass(rules, pass, open, pairing);
    open = open.filter(isOpen);
  }
  const proposed = found.proposed.map((each) => proposalOf(rules, rows, each, 'pass'));
  const isWorse = worseThan(rules, rows, history.withdrawn);
  for (const each of found.matches)
    if (isWorse(each)) proposed.push(proposalOf(rules, rows, each, 'worse'));
    else matches.push(each);
  enforceCap(rules, rows, matches);

  const ambiguous = lastRows(candidates, (each) => each.ambiguous);
  const left = lastRows(open, ({ indexes, taken }) => indexes.length - taken);
  const { suggestions, isComplete } = suggestMatches(rules, rows, { ambiguous, unpaired: left });
  return {
    equal,
    matches,
    ambiguous,
    unpaired: mapSides((side) => [left, held, ...proposed].flatMap((each) => each[side])),
    proposals: proposed.concat(suggestions.map((each) => proposalOf(rules, rows, each, each.reason))),
    hasAllProposals: isComplete,
    takesEffect,
  };
}

/**
 * Finds what is not unique by amount and date, although a pass sees no other candidate. Returns the places in `equal` of
 * rows without a reference, which have nothing else in common, and the open candidates.
 * @param undecided the rows that earlier passes have taken without closing them
 */
function findRivals(
  rules: MatchingRules,
  rows: PairRows,
  equal: PairMatches['equal'],
  open: readonly Candidate[],
  undecided: readonly Indexes[],
) {
  const { reference, account, currency, amount, date } = rules;
  const found = { places: new Set<number>(), candidates: new Set<Candidate>() };
  if (reference === null) return found;
  const all: { values: SharedRow; place?: number; candidate?: Candidate }[] = [
    ...open.map((candidate) => ({ candidate, values: candidate.values })),
    ...undecided.flatMap((each) => Object.values(rowsAt(rows, each)).flat()).map((values) => ({ values })),
  ];
  for (let place = 0; place < equal.first.length; place++) {
    const values = rows.first[equal.first[place]!]!;
    if (values[reference] === null) all.push({ place, values });
  }
  const fields = [amount, date, account, currency].filter((field) => field !== null);
  for (const bucket of bucketsBy(all, fields, 2)) {
    if (
      bucket.every(({ candidate }) => candidate) ||
      bucket.every(({ values }) => values[reference] === null)
    )
      continue;
    for (const { place, candidate } of bucket) {
      if (place !== undefined) found.places.add(place);
      if (candidate) found.candidates.add(candidate);
    }
  }
  return found;
}

const rowsAt = (rows: PairRows, indexes: Indexes): PairRows =>
  mapSides((side) => pick(rows[side], indexes[side]));

/** Returns the magnitude of the difference between the two sides' totals. */
function differenceOf({ amount }: MatchingRules, rows: PairRows): bigint {
  let difference = 0n;
  for (const row of rows.first) difference += row[amount] as bigint;
  for (const row of rows.second) difference -= row[amount] as bigint;
  return abs(difference);
}

function proposalOf(
  rules: MatchingRules,
  rows: PairRows,
  found: Indexes & { readonly pass?: number | null },
  reason: IndexedProposal['reason'],
): IndexedProposal {
  const { first, second, pass = null } = found;
  const own = rowsAt(rows, found);
  const all = own.first.concat(own.second);
  const differences = rules.shared.filter((field) =>
    field === rules.amount ? differenceOf(rules, own) > 0n : all.some((row) => row[field] !== all[0]![field]),
  );
  return { first, second, pass, reason, differences };
}

/**
 * Returns a test of whether a match comes from a later pass than one of its rows' withdrawn match, or differs by more in
 * amount or date. Without it, a party could withdraw exact matches and take the tolerance of each.
 */
function worseThan(
  rules: MatchingRules,
  rows: PairRows,
  withdrawn: readonly GradedRows[],
): (match: IndexedMatch) => boolean {
  if (withdrawn.length === 0) return () => false;
  const flawsOf = (match: GradedRows): bigint[] => {
    const days = match.first
      .concat(match.second)
      .map((row) => (row[rules.date ?? -1] ?? 0n) as bigint)
      .sort(compareValues);
    const pass = match.kind === 'manual' ? rules.passes.length : (match.pass ?? -1);
    return [BigInt(pass), differenceOf(rules, match), days.at(-1)! - days[0]!];
  };
  const namesOf = (match: PairRows) => SIDES.flatMap((side) => match[side].map((row) => side + rowText(row)));
  const best = new Map<string, bigint[]>();
  for (const match of withdrawn) {
    const flaws = flawsOf(match);
    for (const name of namesOf(match))
      best.set(name, best.get(name)?.map((each, i) => (each < flaws[i]! ? each : flaws[i]!)) ?? flaws);
  }
  return (match) => {
    if (match.kind === 'with-differences') return false;
    const graded = { ...match, ...rowsAt(rows, match) };
    const flaws = flawsOf(graded);
    return namesOf(graded).some((name) => best.get(name)?.some((each, i) => flaws[i]! > each));
  };
}

/** Collects the last rows of each candidate, as many as `count` says. */
function lastRows(candidates: readonly Candidate[], count: (candidate: Candidate) => number) {
  const rows = { first: [] as number[], second: [] as number[] };
  for (const candidate of candidates)
    for (let i = count(candidate); i > 0; i--) rows[candidate.side].push(candidate.indexes.at(-i)!);
  return rows;
}

/** Adds the manual matches that can take effect, and returns them. */
function matchManually(
  { currency, account }: MatchingRules,
  rows: PairRows,
  order: BothSides<Uint32Array>,
  manual: readonly ManualMatch[],
  matches: IndexedMatch[],
): ManualMatch[] {
  const locator = new RowLocator(mapSides((side) => pick(rows[side], order[side])));
  return manual.filter((action) => {
    if (action.first.length === 0 || action.second.length === 0) return false;
    const named = [...action.first, ...action.second];
    for (const field of [currency, account])
      if (field !== null && named.some((row) => row[field] !== named[0]![field])) return false;
    if (!locator.take(action)) return false;
    const found = mapSides((side) =>
      locator.taken[side]
        .slice(-action[side].length)
        .map((place) => order[side][place]!)
        .sort((a, b) => a - b),
    );
    matches.push({ kind: 'manual', pass: null, differences: NO_DIFFERENCES, ...found });
    return true;
  });
}

/** Pairs the equal rows that are not excluded. Returns the remaining rows as candidates, in canonical order. */
function matchEqualRows(
  rows: PairRows,
  order: BothSides<Uint32Array>,
  excluded: readonly Indexes[],
): Pick<PairMatches, 'equal'> & { candidates: Candidate[] } {
  const { first, second } = mapSides((side) => {
    const taken = new Set(excluded.flatMap((each) => each[side]));
    return taken.size === 0 ? order[side] : order[side].filter((index) => !taken.has(index));
  });
  const equal = mapSides(() => new Uint32Array(Math.min(first.length, second.length)));
  let count = 0;
  const candidates: (Candidate & { indexes: number[] })[] = [];
  const keep = (side: Side, index: number): void => {
    const row = rows[side][index]!;
    const last = candidates.at(-1);
    if (last?.side === side && compareRows(last.values, row) === 0) last.indexes.push(index);
    // Copies lie together in memory, which makes the passes faster.
    else
      candidates.push({ side, values: row.slice(), indexes: [index], members: null, taken: 0, ambiguous: 0 });
  };
  let i = 0;
  let j = 0;
  while (i < first.length && j < second.length) {
    const a = rows.first[first[i]!]!;
    const b = rows.second[second[j]!]!;
    // After a row exchange, most equal rows are one object.
    const comparison = a === b ? 0 : compareRows(a, b);
    if (comparison < 0) keep('first', first[i++]!);
    else if (comparison > 0) keep('second', second[j++]!);
    else {
      equal.first[count] = first[i++]!;
      equal.second[count++] = second[j++]!;
    }
  }
  while (i < first.length) keep('first', first[i++]!);
  while (j < second.length) keep('second', second[j++]!);
  return { equal: mapSides((side) => equal[side].subarray(0, count)), candidates };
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
    const size = differenceOf(rules, rowsAt(rows, match));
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
