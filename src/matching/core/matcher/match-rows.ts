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
  Ceilings,
  IndexedMatch,
  IndexedProposal,
  ManualMatch,
  PairMatches,
  SharedRow,
} from '../types.js';
import { bucketsBy, type Candidate, hasBothSides, isOpen, NO_DIFFERENCES, Pairing } from './candidates.js';
import { runEqualPass } from './equal-pass.js';
import { runKeyPass } from './key-pass.js';
import { type Mention, mentionedReferences } from './mentions.js';
import { suggestMatches } from './suggest.js';

type PairRows = BothSides<readonly SharedRow[]>;
type Indexes = BothSides<readonly number[]>;
type GradedRows = PairRows & Pick<IndexedMatch, 'kind' | 'pass'>;

/** All that the matcher uses beside the rows and the manual matches. */
interface MatchContext {
  /** The references that each bank has found in its own texts. */
  readonly mentions?: BothSides<readonly Mention[]>;
  /** The rows whose match a person has undone, which only a manual match may take. */
  readonly handOnly?: Indexes;
  /** A match that is worse than the ceiling of any of its rows is only proposed. */
  readonly ceilings?: Ceilings;
}

const NONE = { first: [], second: [] } as const;

/**
 * Matches the rows of a pair. Both lists must be in the first bank's orientation, and in canonical order. Of rows that
 * are equal in all shared fields, the earlier ones are matched first.
 *
 * Manual matches come first, in the given order. One takes effect if it has rows on both sides, all of them are
 * still open, and they have one currency and account; `takesEffect` lists those.
 */
export function matchRows(
  rules: MatchingRules,
  rows: PairRows,
  manual: readonly ManualMatch[] = [],
  { mentions = NONE, handOnly = NONE, ceilings = new Map() }: MatchContext = {},
): PairMatches & { readonly takesEffect: readonly ManualMatch[] } {
  const matches: IndexedMatch[] = [];
  const locator = new RowLocator(rows);
  const takesEffect = manual.filter((action) => {
    const indexes = isPossible(rules, action) && locator.take(action);
    return indexes && matches.push({ kind: 'manual', pass: null, differences: NO_DIFFERENCES, ...indexes });
  });
  const matched = mapSides((side) => new Set(locator.taken[side]));
  const held = mapSides((side) => handOnly[side].filter((index) => !matched[side].has(index)));
  const excluded = mapSides((side) => new Set([...matched[side], ...held[side]]));
  const mentioned = mentionedReferences(rules, rows, mentions);
  const { equal, unreferenced, candidates } = matchEqualRows(rules, rows, excluded, mentioned);
  const found = { matches: [] as IndexedMatch[], proposed: [] as IndexedMatch[] };
  let open = candidates;
  for (const [number, pass] of rules.passes.entries()) {
    if (!hasBothSides(open)) break;
    const pairing = new Pairing(number, pass.propose, found);
    if (pass.type === 'key') runKeyPass(rules, pass, open, pairing);
    else runEqualPass(rules, pass, open, pairing);
    open = open.filter(isOpen);
  }
  const proposed = found.proposed.map((each) => proposalOf(rules, rows, each, 'pass'));
  for (const each of unreferenced) proposed.push(proposalOf(rules, rows, each, 'same-amount'));
  for (const each of found.matches)
    if (isWorse(rules, rows, ceilings, each)) proposed.push(proposalOf(rules, rows, each, 'worse'));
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

function flawsOf(rules: MatchingRules, match: GradedRows): bigint[] {
  const days = match.first.concat(match.second).map((row) => (row[rules.date ?? -1] ?? 0n) as bigint);
  days.sort(compareValues);
  const pass = match.kind === 'manual' ? rules.passes.length : (match.pass ?? -1);
  return [BigInt(pass), differenceOf(rules, match), days.at(-1)! - days[0]!];
}

/** Returns the keys of rows in {@link Ceilings}. */
export const namesOf = (rows: PairRows): string[] =>
  SIDES.flatMap((side) => rows[side].map((row) => side + rowText(row)));

/**
 * Lowers the ceilings of the rows of withdrawn matches to the flaws of those matches. Without ceilings, a party could
 * withdraw exact matches and take the tolerance of each.
 */
export function lowerCeilings(rules: MatchingRules, earlier: Ceilings, withdrawn: GradedRows[]): Ceilings {
  const ceilings = new Map(earlier);
  for (const match of withdrawn) {
    const flaws = flawsOf(rules, match);
    const lower = (each: bigint, i: number) => (each < flaws[i]! ? each : flaws[i]!);
    for (const name of namesOf(match)) ceilings.set(name, ceilings.get(name)?.map(lower) ?? flaws);
  }
  return ceilings;
}

/** Returns whether a match would close a row with more flaws than its ceiling allows. */
function isWorse(rules: MatchingRules, rows: PairRows, ceilings: Ceilings, match: IndexedMatch): boolean {
  if (ceilings.size === 0 || match.kind === 'with-differences') return false;
  const graded = { ...match, ...rowsAt(rows, match) };
  const flaws = flawsOf(rules, graded);
  return namesOf(graded).some((name) => ceilings.get(name)?.some((each, i) => flaws[i]! > each));
}

/** Collects the last rows of each candidate, as many as `count` says. */
function lastRows(candidates: readonly Candidate[], count: (candidate: Candidate) => number) {
  const rows = { first: [] as number[], second: [] as number[] };
  for (const candidate of candidates)
    for (let i = count(candidate); i > 0; i--) rows[candidate.side].push(candidate.indexes.at(-i)!);
  return rows;
}

/** Returns whether a manual match has rows on both sides, all in one currency and account. */
function isPossible({ currency, account }: MatchingRules, { first, second }: ManualMatch): boolean {
  const isUniform = (field: number | null): boolean =>
    field === null || first.concat(second).every((row) => row[field] === first[0]![field]);
  return first.length > 0 && second.length > 0 && isUniform(currency) && isUniform(account);
}

/**
 * Pairs the equal rows that are not excluded, and returns the remaining ones as candidates. Equal rows are `unreferenced`
 * if they lack a reference and the rules need one. A row with a mention is left to the passes, under the reference that it
 * names, because an exact match has rows that are equal as they were offered.
 */
function matchEqualRows(
  { reference, needsReference, shared }: MatchingRules,
  rows: PairRows,
  excluded: BothSides<ReadonlySet<number>>,
  mentioned: BothSides<ReadonlyMap<number, string>>,
) {
  const { first, second } = mapSides((side) => {
    const all = new Uint32Array(rows[side].length).map((_, index) => index);
    const skipped = new Set([...excluded[side], ...mentioned[side].keys()]);
    return skipped.size === 0 ? all : all.filter((index) => !skipped.has(index));
  });
  const equal = mapSides(() => new Uint32Array(Math.min(first.length, second.length)));
  let count = 0;
  const unreferenced: Indexes[] = [];
  const candidates: (Candidate & { indexes: number[] })[] = [];
  const keep = (side: Side, index: number, row = rows[side][index]!): void => {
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
    else if (needsReference && a[reference!] === null)
      unreferenced.push({ first: [first[i++]!], second: [second[j++]!] });
    else {
      equal.first[count] = first[i++]!;
      equal.second[count++] = second[j++]!;
    }
  }
  while (i < first.length) keep('first', first[i++]!);
  while (j < second.length) keep('second', second[j++]!);
  for (const side of SIDES) {
    const indexes = [...mentioned[side].keys()].filter((index) => !excluded[side].has(index));
    const named = indexes.map((index) => rows[side][index]!.with(reference!, mentioned[side].get(index)!));
    for (const at of sortRows(named, shared).order) keep(side, indexes[at]!, named[at]);
  }
  return { equal: mapSides((side) => equal[side].subarray(0, count)), unreferenced, candidates };
}

/**
 * Returns the matches whose amounts differ within a tolerance, in one list for each currency. Each has its `index` in
 * `matches`, the `values` of one of its rows, and the `size` of the difference.
 */
function toleratedByCurrency(rules: MatchingRules, rows: PairRows, matches: readonly IndexedMatch[]) {
  const tolerated = matches.flatMap((match, index) => {
    if (match.kind !== 'within-tolerance' && match.kind !== 'grouped') return [];
    const size = differenceOf(rules, rowsAt(rows, match));
    return size > 0n ? { index, values: rows.first[match.first[0]!]!, size } : [];
  });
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
    for (const { size } of tolerated.sort((a, b) => compareValues(a.size, b.size))) {
      total += size;
      if (total <= cap) continue;
      for (const { index } of tolerated.filter((each) => each.size >= size))
        matches[index] = { ...matches[index]!, kind: 'with-differences', differences: [rules.amount] };
      break;
    }
  }
}
