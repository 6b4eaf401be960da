/**
 * Matching rules: the part of a schema that says how two parties' rows correspond. This file has the rules in the
 * form that the matcher uses, in which fields are named by their index in the schema. `definition.ts` has the form
 * that a user writes, and `compile.ts` checks it.
 */

import type { Field } from '../schema/field.js';
import { abs, numberOf } from '../schema/integer.js';
import type { Value } from '../schema/value.js';
import type { BusinessCalendar } from './calendars.js';
import type { PassDefinition } from './definition.js';

/** The number of decimal places of a relative bound. */
export const RELATIVE_SCALE = 12;
const RELATIVE_UNIT = 10n ** BigInt(RELATIVE_SCALE);

/** How the other party books one field. */
export type Mirror =
  | { readonly type: 'negate' }
  | { readonly type: 'swap'; readonly field: number }
  /** A value that the map lacks is the same on both sides. */
  | { readonly type: 'map'; readonly values: ReadonlyMap<Value, Value> };

/** The bounds that apply to values up to a magnitude. Either bound suffices. */
export interface Tier {
  /** The largest magnitude, or null for the last tier. */
  readonly upTo: bigint | null;
  /** The largest distance, in the unit of {@link positionOf}. */
  readonly absolute: bigint;
  /** The largest distance as a share of the larger magnitude, scaled by 10^{@link RELATIVE_SCALE}. */
  readonly relative: bigint;
}

/** The comparison of one field of two rows. */
export interface Comparison {
  readonly field: number;
  /** The tiers, ascending. There are none if the values must be equal. */
  readonly tiers: readonly Tier[];
  /** The calendar in whose business days the distance is counted, if any. */
  readonly calendar: BusinessCalendar | null;
  /** Whether a null on either side passes. */
  readonly ifBothFilled: boolean;
}

/** A pass that pairs rows by a key, and then compares them. A row with a null in its key takes no part. */
export interface KeyPass {
  readonly type: 'key';
  readonly name: string;
  readonly propose: PassDefinition['propose'];
  readonly key: readonly number[];
  /** One comparison for each shared field that is neither in the key nor ignored. */
  readonly comparisons: readonly Comparison[];
}

/** A pass without a key. A row with a null in one of `equal` or in a field of the window takes no part. */
export interface EqualPass {
  readonly type: 'equal';
  readonly name: string;
  readonly propose: PassDefinition['propose'];
  /** The fields that must be equal, with currency and account, but without the amount. */
  readonly equal: readonly number[];
  /** The fields that may differ, in the order in which distances compare. Unless the amount is one, it must be equal. */
  readonly window: readonly Comparison[];
  /** The field whose value joins a party's rows into a group. */
  readonly group: number | null;
}

/** One pass of the matcher. */
export type Pass = KeyPass | EqualPass;

/** Checked matching rules. `MatchingDefinition` describes the members that have the same name there. */
export interface MatchingRules {
  /** The fields of the schema. */
  readonly fields: readonly Field[];
  /** The fields that the other party sees, ascending: all but the counterparty, the id and the local ones. */
  readonly shared: readonly number[];
  /** All other fields. */
  readonly unshared: readonly number[];
  readonly counterparty: number | null;
  readonly amount: number;
  readonly currency: number | null;
  readonly account: number | null;
  readonly date: number | null;
  /** The fields of the id. There may be none. */
  readonly id: readonly number[];
  readonly reference: number | null;
  readonly referenceIn: number | null;
  /** Whether no pass closes rows that lack a reference. Then equal rows without one are only proposed, too. */
  readonly needsReference: boolean;
  readonly withdrawals: { readonly maxPerPeriod: number; readonly maxAgeDays: number | null };
  /** The mirror of each field, or null if both parties book the same value. */
  readonly mirrors: readonly (Mirror | null)[];
  readonly payer: { readonly field: number; readonly value: Value } | null;
  readonly maxToleratedTotal: bigint | null;
  readonly statuses: Readonly<Record<'reconciled' | 'withDifferences' | 'unpaired', string>> | null;
  readonly passes: readonly Pass[];
}

/** Returns a row as the other party would book it. Mirroring the result gives the row back. */
export function mirrorRow({ mirrors }: MatchingRules, row: readonly Value[]): Value[] {
  const mirrored = row.slice();
  for (let field = 0; field < row.length; field++) {
    const mirror = mirrors[field];
    const value = row[field] as Value;
    if (mirror?.type === 'swap') mirrored[field] = row[mirror.field] as Value;
    else if (mirror && value !== null)
      mirrored[field] = mirror.type === 'negate' ? -(value as bigint) : (mirror.values.get(value) ?? value);
  }
  return mirrored;
}

/** Returns the place of a value on the scale on which a comparison measures distances. It never falls as the value rises. */
export const positionOf = ({ calendar }: Comparison, value: bigint): bigint =>
  calendar ? BigInt(calendar.businessDayNumber(numberOf(value))) : value;

/** Returns a distance from a position, which may be off by one, beyond which a comparison tolerates nothing. */
export function reachOf({ tiers }: Comparison, position: bigint): bigint {
  let reach = 0n;
  for (const { absolute, relative } of tiers) {
    const share = relative && (relative * (abs(position) + 1n)) / (RELATIVE_UNIT - relative);
    if (absolute > reach) reach = absolute;
    if (share > reach) reach = share;
  }
  return reach;
}

/** Returns whether two values pass a comparison. Exchanging them, or negating both, does not change the answer. */
export function isTolerated(comparison: Comparison, a: Value, b: Value): boolean {
  if (a === b) return true;
  if (a === null || b === null) return comparison.ifBothFilled;
  if (typeof a !== 'bigint' || typeof b !== 'bigint') return false;
  const larger = abs(a) > abs(b) ? abs(a) : abs(b);
  const tier = comparison.tiers.find(({ upTo }) => upTo === null || larger <= upTo);
  if (!tier) return false;
  const distance = abs(positionOf(comparison, a) - positionOf(comparison, b));
  return distance <= tier.absolute || distance * RELATIVE_UNIT <= tier.relative * larger;
}

/**
 * Returns the amount of a row from the side of the party that booked it: negative if that party pays. Returns null
 * if the rules do not say who pays.
 */
export function signedAmount(rules: MatchingRules, row: readonly Value[]): bigint | null {
  const amount = row[rules.amount] as bigint;
  if (rules.payer) return row[rules.payer.field] === rules.payer.value ? -amount : amount;
  return rules.mirrors[rules.amount]?.type === 'negate' ? amount : null;
}
