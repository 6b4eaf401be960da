/** Finds breaks that may be two notations of one value. */

import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Break, BreakSide } from '../../protocol/model/outcome/breaks.js';
import { NOTATIONS, splitCurrency } from '../../sources/inference/notation.js';
import { withoutScale } from '../../sources/table/stored-value.js';

/** The length above which a text is taken for no number or day. */
const MAX_LENGTH = 36;

/** Text fields whose breaks may only show two notations of one number or day. */
export interface RespeltFields {
  readonly fields: readonly string[];
  /** The number of such breaks. */
  readonly breaks: number;
}

/** Returns the numbers and days that a text may stand for, without its currency. */
function readingsOf(cell: unknown): unknown[] {
  if (typeof cell !== 'string' || cell.length > MAX_LENGTH) return [];
  const text = splitCurrency(cell).rest;
  if (!/\d/.test(text)) return [];
  const numbers = NOTATIONS.numbers
    .map(({ read }) => read(text))
    .map((plain) => plain && withoutScale(plain));
  return [...numbers, ...NOTATIONS.days.map(({ read }) => read(text))].filter((value) => value !== null);
}

/** Returns whether there are several values, and all may stand for one number or day. */
function shareReading(values: readonly unknown[]): boolean {
  const [first = [], ...others] = values.map(readingsOf);
  return others.length > 0 && first.some((reading) => others.every((other) => other.includes(reading)));
}

/** Returns the value that each side of a break has in the field with this index. */
const valuesOf = (sides: readonly BreakSide[], field: number): (Value | undefined)[] =>
  sides.filter(({ holds }) => holds !== 'none').map(({ entry }) => entry?.values[field]);

/** Returns whether texts show different currencies, which no notation explains. */
const differInCurrency = (values: readonly unknown[]): boolean =>
  new Set(values.flatMap((value) => splitCurrency(String(value)).currency ?? [])).size > 1;

/** Finds the breaks that a type might remove. They remain breaks, because 4.1 and 4.10 may be two codes. */
export function respeltFields({ fields }: Schema, breaks: readonly Break[]): RespeltFields | null {
  const respelt = breaks.filter((each) => {
    const f = fields.findIndex(({ name, type }) => name === each.field && type === 'string');
    if (f < 0) return false;
    const values = valuesOf(each.sides, f);
    return shareReading(values) && !differInCurrency(values);
  });
  if (respelt.length === 0) return null;
  return { fields: [...new Set(respelt.map(({ field }) => field!))].sort(), breaks: respelt.length };
}
