/**
 * Judges a row against the promise of `latest`, from the honest banks' records alone. It knows nothing of
 * classes, majorities or the dates that Byzantine banks claim.
 */

import { datedBy, groupOf, isAbstention } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { isNear } from './whole-rows.js';

type Values = readonly Value[];

/**
 * Returns the indexes of the fields under `latest` that are decided against a newest value. A value is the
 * newest if more than f honest banks date it later than any honest bank dates another.
 * @param records the records of the honest inputs, apart from those that were withheld
 * @param values the row, with `undefined` for an unresolved field
 */
export function outdatedFields(
  { schema, faults }: { readonly schema: Schema; readonly faults: number },
  records: readonly Values[],
  values: readonly (Value | undefined)[],
): number[] {
  const { fields } = schema;
  return fields.flatMap((field, f) => {
    const date = fields.findIndex(({ name }) => name === datedBy(field));
    // A field that dates another one gets the date of that field's winner.
    const datesAnother = fields.some((other) => other !== field && datedBy(other) === field.name);
    if (date < 0 || datesAnother || values[f] === undefined) return [];

    const group = groupOf(fields, f);
    const claims = records.filter((own) => own[date] !== null && !isAbstention(field, own[f]));
    const dateOf = (own: Values): bigint => own[date] as bigint;
    const newest = claims.find((candidate) => {
      const rivals = claims.filter((own) => group.some((g) => own[g] !== candidate[g]));
      const later = claims.filter((own) => rivals.every((rival) => dateOf(own) > dateOf(rival)));
      return later.length > faults;
    });
    return newest && !isNear(values[f], newest[f]!, field.tolerance) ? [f] : [];
  });
}
