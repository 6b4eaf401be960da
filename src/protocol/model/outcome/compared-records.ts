import { agree } from '../../../data/resolve/field-claims.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Break, BreakSide } from './breaks.js';
import type { RowFinder } from './explanations.js';

/**
 * Returns a break as people and programs get it, in which no wrong record is called the agreed one.
 *
 * In the break of a missing row, all holders are `agreed`, because they agree that the key exists. The ledger
 * relies on that, since a signed resolution must not lapse when a holder corrects a field. A reader takes the
 * word to describe the record, so each holder's record is compared with the agreed one here.
 */
export function withComparedRecords(schema: Schema, found: Break, agreedRowOf: RowFinder): Break {
  const isHolder = ({ holds, banks }: BreakSide): boolean =>
    holds === 'agreed' && found.holders.includes(banks[0]!);
  if (found.about !== 'existence' || !found.sides.some(isHolder)) return found;

  const agreed = found.entry && agreedRowOf(found.entry.keyDigest)?.values;
  const relationOf = ({ entry }: BreakSide): BreakSide['holds'] => {
    if (!entry || !agreed) return 'hidden';
    if (entry.values.every((value, f) => value === agreed[f])) return 'agreed';
    const isNear = entry.values.every(
      (value, f) => agreed[f] !== undefined && agree(value, agreed[f], schema.fields[f]!.tolerance),
    );
    return isNear ? 'near' : 'other';
  };
  const sides = found.sides.map((side) => (isHolder(side) ? { ...side, holds: relationOf(side) } : side));
  return { ...found, sides };
}
