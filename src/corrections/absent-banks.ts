/**
 * Tells whether the banks that an epoch did not hear could have saved the losers of a break. Their return reopens
 * the decision, but would not undo a correction. A holder whose version was unreadable or withheld has had no
 * more say than a bank that was left out.
 */

import { datedBy, groupOf, trustedBanks } from '../data/schema/field.js';
import type { Schema } from '../data/schema/schema.js';
import type { Break, BreakSide } from '../protocol/model/outcome/breaks.js';

const banksOn = (sides: readonly BreakSide[]): string[] => sides.flatMap(({ banks }) => banks);

const sidesHolding = ({ sides }: Break, ...kinds: BreakSide['holds'][]): BreakSide[] =>
  sides.filter(({ holds }) => kinds.includes(holds));

/** Returns whether absent banks could have made a tie, or have won under the rule of the break's field. */
export function mayBeOverturned(
  each: Break,
  { schema, size, faults }: { readonly schema: Schema; readonly size: number; readonly faults: number },
): boolean {
  if (each.owner) return false;
  const heard = banksOn(each.sides.filter(({ holds }) => holds !== 'hidden'));
  const unheard = size - heard.length;
  if (unheard > 0 && mayBeTie(each, size)) return true;

  const { fields } = schema;
  const f = fields.findIndex(({ name }) => name === each.field);
  if (f < 0) return false;
  const ruled = fields[groupOf(fields, f)[0]]!;
  if (trustedBanks(ruled).some((bank) => !heard.includes(bank))) return true;
  const date = fields.findIndex(({ name }) => name === datedBy(ruled));
  // The newest value needs only f + 1 supporters.
  return date >= 0 && banksOn(recentLosers(each, date)).length + unheard > faults;
}

/** @param size the number of all banks */
function mayBeTie(each: Break, size: number): boolean {
  const abstainers = each.about === 'existence' ? [] : sidesHolding(each, 'empty', 'none');
  const agreed = sidesHolding(each, 'agreed', 'near');
  // A row that was decided without a hidden version has no side that is marked as agreed.
  const winners = each.about === 'record' && agreed.length === 0 ? sidesHolding(each, 'other') : agreed;
  return 2 * banksOn(winners).length <= size - banksOn(abstainers).length;
}

/**
 * Returns the outvoted sides that are not older than every winning side.
 * @param date the index of the field that dates the value
 */
function recentLosers(each: Break, date: number): BreakSide[] {
  const dateOf = ({ entry }: BreakSide) => (entry?.values[date] ?? null) as bigint | null;
  const winning = sidesHolding(each, 'agreed', 'near').flatMap((side) => dateOf(side) ?? []);
  return sidesHolding(each, 'other').filter((side) => {
    const own = dateOf(side);
    return own !== null && winning.some((other) => own >= other);
  });
}
