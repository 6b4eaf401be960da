/** The bookkeeping that all passes share: which rows are still open, and which of them are interchangeable. */

import type { Side } from '../rows.js';

import { sortRows } from '../sort-rows.js';
import type { BothSides, IndexedMatch, SharedRow } from '../types.js';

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

/** Records the matches of one pass. */
export class Pairing {
  constructor(
    /** The index of the pass in the rules. */
    private readonly pass: number,
    private readonly matches: IndexedMatch[],
  ) {}

  /** Pairs the rows of two candidates of opposite sides, until one of them has none left. */
  pair(a: Candidate, b: Candidate, differences = NO_DIFFERENCES): void {
    const first = a.side === 'first' ? a : b;
    const second = a.side === 'first' ? b : a;
    const reconciled = a.members || b.members ? 'grouped' : 'within-tolerance';
    const kind = differences.length > 0 ? 'with-differences' : reconciled;
    while (isOpen(first) && isOpen(second))
      this.matches.push({ kind, pass: this.pass, differences, first: take(first), second: take(second) });
  }

  /** Pairs candidates of both sides if each side has only one. Otherwise they tie. */
  pairOrTie(candidates: readonly Candidate[]): void {
    if (candidates.length === 2) this.pair(candidates[0]!, candidates[1]!);
    else tie(candidates);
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
  const { order, isTied } = sortRows(
    items.map(({ values }) => values),
    fields,
  );
  const sorted = items.map((_, at) => items[order[at]!]!);
  const buckets: Item[][] = [];
  for (let start = 0, end = 1; start < sorted.length; end++) {
    if (isTied[end]) continue;
    if (end - start >= least) buckets.push(sorted.slice(start, end));
    start = end;
  }
  return buckets;
}

/** Returns the candidates that have a value in each of `fields`. */
export function filledIn(candidates: readonly Candidate[], fields: readonly number[]): Candidate[] {
  return candidates.filter(({ values }) => {
    for (const field of fields) if (values[field] === null) return false;
    return true;
  });
}

/** Returns whether both parties are among the items. */
export function hasBothSides(items: readonly { readonly side: Side }[]): boolean {
  for (const { side } of items) if (side !== items[0]!.side) return true;
  return false;
}

/** Separates the items of the two parties. */
export const bySide = <Item extends { readonly side: Side }>(items: readonly Item[]): BothSides<Item[]> => ({
  first: items.filter(({ side }) => side === 'first'),
  second: items.filter(({ side }) => side === 'second'),
});
