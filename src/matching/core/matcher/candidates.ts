/** The bookkeeping that all passes share: which rows are still open, and which of them are interchangeable. */

import { countOccurrences } from '../../../data/maps.js';
import type { Pass } from '../../../data/matching-rules/rules.js';
import { mapSides, pick, type Side } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, IndexedMatch, PairMatches, SharedRow } from '../types.js';

/**
 * One party's open rows that a pass treats as one choice. They are either equal in all shared fields, and then pair
 * one by one in their order, or they are a group, which pairs as a whole.
 */
export interface Candidate {
  readonly side: Side;
  /** The values that the pass compares. */
  readonly values: SharedRow;
  /** The indexes of the rows. Those before `taken` are no longer open. */
  readonly indexes: readonly number[];
  /** The candidates that a group consists of, or null if this is not a group. */
  readonly members: readonly Candidate[] | null;
  taken: number;
  /** The number of rows at the end of `indexes` that are ambiguous. They count as taken. */
  ambiguous: number;
}

/** The `differences` of all matches that have none. */
export const NO_DIFFERENCES: readonly number[] = Object.freeze([]);

/** Returns whether a match closes its rows. */
export const isReconciling = ({ kind }: IndexedMatch): boolean => kind !== 'with-differences';

/**
 * Yields the matches that reconcile their rows, each with the number of its leaf in the result. The exact ones come first.
 * @param from the number of exact matches to skip
 */
export function* leavesOf({ equal, matches }: PairMatches, from = 0): Generator<[number, IndexedMatch]> {
  for (let leaf = from; leaf < equal.first.length; leaf++) {
    const first = [equal.first[leaf]!];
    const second = [equal.second[leaf]!];
    yield [leaf, { kind: 'exact', pass: null, differences: NO_DIFFERENCES, first, second }];
  }
  for (const [at, match] of matches.filter(isReconciling).entries()) yield [equal.first.length + at, match];
}

/** Returns whether a candidate has rows left. */
export const isOpen = ({ indexes, taken }: Candidate): boolean => taken < indexes.length;

/** Takes the rows that a candidate contributes to its next match. */
function take(candidate: Candidate): readonly number[] {
  const { indexes, members } = candidate;
  if (!members) return [indexes[candidate.taken++]!];
  for (const each of [candidate, ...members]) each.taken = each.indexes.length;
  return indexes;
}

/** Marks the open rows of these candidates as ambiguous, which takes them out of all later passes. */
export function tie(candidates: readonly Candidate[]): void {
  for (const candidate of candidates) {
    candidate.ambiguous += candidate.indexes.length - candidate.taken;
    candidate.taken = candidate.indexes.length;
    if (candidate.members) tie(candidate.members);
  }
}

/** Two candidates of opposite sides that a pass accepts. With only one end, it is where that one becomes ambiguous. */
export interface Link {
  readonly ends: readonly Candidate[];
  /** The distances in several fields, of which the earlier decide. */
  readonly distances: readonly bigint[];
  /** Whether the ends share a reference. */
  readonly hasSameReference?: boolean;
}

function byDistance(a: Link, b: Link): number {
  for (let i = 0; i < a.distances.length || i < b.distances.length; i++)
    if (a.distances[i] !== b.distances[i]) return (a.distances[i] ?? -1n) < (b.distances[i] ?? -1n) ? -1 : 1;
  return 0;
}

/** Records the matches of one pass, and those that it only proposes. */
export class Pairing {
  constructor(
    /** The index of the pass in the rules. */
    private readonly pass: number,
    private readonly propose: Pass['propose'],
    private readonly found: Readonly<Record<'matches' | 'proposed', IndexedMatch[]>>,
  ) {}

  /** Pairs the rows of two candidates of opposite sides, until one of them has none left. */
  pair(ends: readonly Candidate[], hasSameReference = false, differences = NO_DIFFERENCES): void {
    const first = ends.find(({ side }) => side === 'first')!;
    const second = ends.find(({ side }) => side === 'second')!;
    const reconciled = first.members || second.members ? 'grouped' : 'within-tolerance';
    const kind = differences.length > 0 ? 'with-differences' : reconciled;
    const isProposed = this.propose === 'always' || (this.propose !== undefined && !hasSameReference);
    const list = this.found[isProposed && differences.length === 0 ? 'proposed' : 'matches'];
    while (isOpen(first) && isOpen(second))
      list.push({ kind, pass: this.pass, differences, first: take(first), second: take(second) });
  }

  /** Pairs along links, nearest first. Links of equal distance are decided together, and tie if they share an end. */
  pairNearest(links: Link[]): void {
    links.sort(byDistance);
    for (let start = 0, end = 0; start < links.length; start = end) {
      while (end < links.length && byDistance(links[start]!, links[end]!) === 0) end++;
      const nearest = links.slice(start, end).filter(({ ends }) => ends.every(isOpen));
      const counts = countOccurrences(nearest.flatMap(({ ends }) => ends));
      for (const link of nearest)
        if (link.ends.length === 2 && link.ends.every((each) => counts.get(each) === 1))
          this.pair(link.ends, link.hasSameReference);
        else tie(link.ends);
    }
  }
}

/**
 * Splits items into buckets that are equal in `fields`. The buckets are sorted, and each keeps the items' order.
 * @param least the number of items below which a bucket is left out
 */
export function bucketsBy<Item extends { readonly values: SharedRow }>(
  items: readonly Item[],
  fields: readonly number[],
  least = 1,
): Item[][] {
  const rows = items.map(({ values }) => values);
  const { order, isTied } = sortRows(rows, fields);
  const sorted = pick(items, order);
  const buckets: Item[][] = [];
  for (let start = 0, end = 1; start < sorted.length; end++) {
    if (isTied[end]) continue;
    if (end - start >= least) buckets.push(sorted.slice(start, end));
    start = end;
  }
  return buckets;
}

/** Returns the candidates that have a value in each of `fields`. */
export const filledIn = (candidates: readonly Candidate[], fields: readonly number[]): Candidate[] =>
  candidates.filter(({ values }) => fields.every((field) => values[field] !== null));

/** Returns whether both parties are among the items. */
export const hasBothSides = (items: readonly { readonly side: Side }[]): boolean =>
  items.some(({ side }) => side !== items[0]!.side);

/** Separates the items of the two parties. */
export const bySide = <Item extends { readonly side: Side }>(items: readonly Item[]): BothSides<Item[]> =>
  mapSides((side) => items.filter((item) => item.side === side));
