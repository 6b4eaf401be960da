/** The form in which two parties compare their rows: only the shared fields, in one orientation and in one order. */

import { compareValues } from '../../data/resolve/field-claims.js';
import { type MatchingRules, mirrorRow } from '../../data/schema/matching/rules.js';
import type { Value } from '../../data/schema/value.js';
import { sortRows } from './sort-rows.js';
import type { BookRow, BothSides, SharedRow } from './types.js';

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
export function ownFields(rules: MatchingRules, fields: readonly number[], side: Side): readonly number[] {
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

/**
 * Returns a bank's rows for one pair in canonical order, both as shared and as booked. Rows that are equal in all
 * shared fields keep their order, and the matcher pairs the earlier ones first. So list the oldest rows first.
 */
export function canonicalRows<Booked extends Pick<BookRow, 'values'>>(
  rules: MatchingRules,
  rows: readonly Booked[],
  side: Side,
): { readonly shared: SharedRow[]; readonly own: Booked[] } {
  const shared = rows.map(({ values }) => sharedRow(rules, values, side));
  const { order } = sortRows(shared, rules.shared);
  return { shared: shared.map((_, at) => shared[order[at]!]!), own: rows.map((_, at) => rows[order[at]!]!) };
}
