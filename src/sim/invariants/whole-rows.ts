/**
 * The invariant for a disputed row as a whole. It looks only at the records of the honest inputs, and knows
 * neither f, nor the Byzantine banks' claims, nor the thresholds of the guard that it checks.
 */

import { datedBy, type Field, groupOf, isAbstention } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';

type Values = readonly Value[];

/**
 * Returns whether the honest inputs justify the decided values of a row together.
 *
 * - One honest input holds all voted and trusted values. Or else most honest voters hold each voted one, and
 *   for any two of these, an honest input holds the first and claims nothing else for the second.
 * - A median or mean lies between the numbers of honest inputs that agree with the voted and trusted values.
 *   In a row that most honest voters justify, it may instead be a number that most of them hold.
 *
 * The date that `latest` derives is exempt, because the banks that hold a value need not share its date.
 *
 * @param records the record of each honest input that holds the key
 * @param values the row, with undefined for an unresolved field
 * @param given the indexes of the fields that a reconcile function has decided. They are trusted, like those
 * of an authority.
 */
export function belongTogether(
  { fields, keyIndexes }: Schema,
  records: readonly Values[],
  values: readonly (Value | undefined)[],
  given: readonly number[] = [],
): boolean {
  const isTrusted = (f: number): boolean => {
    const [first] = groupOf(fields, f);
    const hasAuthority = values[first] !== undefined && namesAuthority(fields[first]!);
    return given.includes(f) || (hasAuthority && !given.includes(first));
  };
  const isDerivedDate = (f: number): boolean =>
    fields.some((other, g) => g !== f && values[g] !== undefined && datedBy(other) === fields[f]!.name);
  const decided = [...fields.keys()].filter(
    (f) => values[f] !== undefined && !keyIndexes.includes(f) && !isDerivedDate(f),
  );
  const numbers = decided.filter((f) => isStatistic(fields[f]!) && values[f] !== null && !isTrusted(f));
  const rest = decided.filter((f) => !numbers.includes(f));

  const holds = (own: Values, f: number): boolean => isNear(own[f], values[f]!, fields[f]!.tolerance);
  const abstains = (own: readonly (Value | undefined)[], f: number): boolean =>
    isAbstention(fields[f]!, own[f]);
  /** Returns whether most honest voters hold a value, together with the voted ones that are tied to it. */
  const isHeldByMost = (f: number): boolean => {
    const group = groupOf(fields, f);
    const together = group.filter(
      (g) => g === f || (rest.includes(g) && !isTrusted(g) && !abstains(values, g)),
    );
    const winsAmongClaimantsOf = (g: number, held: readonly number[]): boolean => {
      const voters = records.filter((own) => !abstains(own, g));
      return 2 * voters.filter((own) => held.every((each) => holds(own, each))).length > voters.length;
    };
    // Without a value in the field with the rule, every bank that claims this field is one of its voters.
    if (abstains(values, group[0]) && !winsAmongClaimantsOf(f, [f])) return false;
    return group.some((g) => winsAmongClaimantsOf(g, together));
  };
  const isCertain = (f: number): boolean => isTrusted(f) || abstains(values, f) || isHeldByMost(f);

  const agreeing = records.filter((own) =>
    rest.every((f) => holds(own, f) || (abstains(own, f) && isCertain(f))),
  );
  const isBetween = (f: number): boolean => {
    const held = agreeing.map((own) => own[f]!);
    return isInRange(values[f]!, held) || agreeing.some((own) => holds(own, f));
  };

  const isHeldByOne = records.some((own) => rest.every((f) => holds(own, f)));
  if (isHeldByOne && numbers.every(isBetween)) return true;

  const voted = [...rest, ...numbers.filter((f) => !isBetween(f))].filter(
    (f) => !isTrusted(f) && !abstains(values, f),
  );
  const accepts = (own: Values, f: number): boolean =>
    holds(own, f) || groupOf(fields, f).some((g) => abstains(own, g));
  const isUncontradicted = (f: number): boolean =>
    voted.every((g) => records.some((own) => holds(own, f) && accepts(own, g)));
  return voted.every((f) => isHeldByMost(f) && isUncontradicted(f));
}

const isStatistic = ({ resolve }: Field): boolean => resolve === 'median' || resolve === 'trimmed-mean';

const namesAuthority = ({ resolve }: Field): boolean => typeof resolve === 'object' && 'authority' in resolve;

/** Returns whether two values are equal, or are numbers within the tolerance of each other. */
export const isNear = (a: Value | undefined, b: Value, tolerance: bigint | null): boolean =>
  a === b ||
  (tolerance !== null &&
    typeof a === 'bigint' &&
    typeof b === 'bigint' &&
    a - b <= tolerance &&
    b - a <= tolerance);

/** Returns whether a value is a number between the smallest and the largest number among some values. */
export function isInRange(value: Value, values: readonly Value[]): boolean {
  if (typeof value !== 'bigint') return false;
  const numbers = values.filter((own) => typeof own === 'bigint');
  return numbers.some((own) => own <= value) && numbers.some((own) => own >= value);
}
