/** The form in which two parties compare their rows: only the shared fields, in one orientation and in one order. */

import { type MatchingRules, mirrorRow } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { partitionPoint } from '../../data/schema/integer.js';
import type { Value } from '../../data/schema/value.js';
import type { BookRow, BothSides, IndexedMatch, PairOutcome, SharedRow } from './types.js';

/** One of the two banks of a pair. */
export type Side = keyof BothSides<unknown>;

/** The two sides, in order. */
export const SIDES = ['first', 'second'] as const;

/** Returns the side of the other bank. */
export const otherSide = (side: Side): Side => (side === 'first' ? 'second' : 'first');

/** Returns the side that a bank has in its pair with another. */
export const sideOf = (bank: string, counterparty: string): Side =>
  bank < counterparty ? 'first' : 'second';

/** Returns the shared fields of a row that `side` has booked, in the first bank's orientation. */
export function sharedRow(rules: MatchingRules, values: readonly Value[], side: Side): SharedRow {
  let row = side === 'first' ? null : mirrorRow(rules, values);
  for (const field of rules.unshared) {
    if (values[field] === null) continue;
    row ??= values.slice();
    row[field] = null;
  }
  return row ?? values;
}

/** Returns the fields, ascending, in which `side` books what the first bank has in `fields`. */
function ownFields(rules: MatchingRules, fields: readonly number[], side: Side): readonly number[] {
  if (side === 'first') return fields;
  const own = fields.map((field) => {
    const mirror = rules.mirrors[field];
    return mirror?.type === 'swap' ? mirror.field : field;
  });
  return own.sort((a, b) => a - b);
}

/** The canonical order of rows: by their first field, then by their second, and so on. */
export function compareRows(a: SharedRow, b: SharedRow): number {
  for (let field = 0; field < a.length; field++)
    if (a[field] !== b[field]) return compareValues(a[field] as Value, b[field] as Value);
  return 0;
}

/** Puts one thing of the bank on `side`, and one of the other bank, in their places. */
export const bothSides = <T>(side: Side, ours: T, theirs: T): BothSides<T> =>
  side === 'first' ? { first: ours, second: theirs } : { first: theirs, second: ours };

/** Returns one thing for each side. */
export const mapSides = <T>(map: (side: Side) => T): BothSides<T> => ({
  first: map('first'),
  second: map('second'),
});

/** Returns the items at these indexes. Unlike `map`, the loop does not wait for each item to be fetched from memory. */
export function pick<T>(items: readonly T[], indexes: ArrayLike<number>): T[] {
  const picked = items.slice(0, indexes.length);
  for (let at = 0; at < indexes.length; at++) picked[at] = items[indexes[at]!]!;
  return picked;
}

/** Adds an item to the list under a key. */
export function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  if (!lists.get(key)?.push(item)) lists.set(key, [item]);
}

/** Returns the values of a row in a form that JSON can hold. */
export const jsonCells = (row: readonly Value[]) =>
  row.map((value) => (typeof value === 'bigint' ? String(value) : value));

/** Returns a text that two rows of one schema share only if they are equal. */
export const rowText = (row: readonly Value[]): string => JSON.stringify(jsonCells(row));

/** Returns a text that identifies the rows of a match, whatever their order. */
export const contentsOf = (rows: BothSides<readonly SharedRow[]>): string =>
  JSON.stringify(SIDES.map((side) => rows[side].map(rowText).sort()));

/** Returns rows in a bank's own orientation as a manual match names them: shared, and in canonical order. */
export function actionRows(
  rules: MatchingRules,
  side: Side,
  { ours, theirs }: { readonly ours: readonly BookRow[]; readonly theirs: readonly SharedRow[] },
): BothSides<SharedRow[]> {
  const shared = (rows: readonly SharedRow[]) =>
    rows.map((row) => sharedRow(rules, row, side)).sort(compareRows);
  return bothSides(side, shared(valuesOf(ours)), shared(theirs));
}

/** Looks up the rows of a match or a proposal, and turns them to this bank's orientation. */
export function pairedRows(
  rules: MatchingRules,
  { counterparty, side, rows, ownRows }: PairOutcome,
  indexes: BothSides<readonly number[]> & Pick<IndexedMatch, 'differences'>,
) {
  const other = otherSide(side);
  return {
    counterparty,
    ours: pick(ownRows, indexes[side]),
    theirs: indexes[other].map((index) => sharedRow(rules, rows[other][index]!, side)),
    differences: ownFields(rules, indexes.differences, side),
  };
}

/** Finds rows by their contents in two lists that are in canonical order. */
export class RowLocator {
  /** The indexes of the rows that were taken. */
  readonly taken: BothSides<number[]> = { first: [], second: [] };
  /** The number of rows that were taken from each run of equal rows, by the index at which it starts. */
  readonly #counts = mapSides(() => new Map<number, number>());

  constructor(private readonly rows: BothSides<readonly SharedRow[]>) {}

  /** Returns whether all these rows are there, each as often as it is wanted, and not taken. */
  hasAll(wanted: BothSides<readonly SharedRow[]>): boolean {
    return SIDES.every((side) => {
      const counts = new Map<number, number>();
      return wanted[side].every((row) => {
        const found = this.rows[side][this.#next(side, row, counts)];
        return found && compareRows(found, row) === 0;
      });
    });
  }

  /** Takes all these rows and returns their indexes, ascending, or takes none and returns null. */
  take(wanted: BothSides<readonly SharedRow[]>): BothSides<number[]> | null {
    if (!this.hasAll(wanted)) return null;
    const found = mapSides((side) => wanted[side].map((row) => this.#next(side, row, this.#counts[side])));
    for (const side of SIDES)
      for (const index of found[side].sort((a, b) => a - b)) this.taken[side].push(index);
    return found;
  }

  /** Returns the index at which the next copy of a row would be, and counts that copy in `counts`. */
  #next(side: Side, row: SharedRow, counts: Map<number, number>): number {
    const start = partitionPoint(this.rows[side], (each) => compareRows(each, row) < 0);
    const before = counts.get(start) ?? this.#counts[side].get(start) ?? 0;
    counts.set(start, before + 1);
    return start + before;
  }
}

/** Returns the values of each row. */
export const valuesOf = (rows: readonly Pick<BookRow, 'values'>[]): SharedRow[] =>
  rows.map(({ values }) => values);
