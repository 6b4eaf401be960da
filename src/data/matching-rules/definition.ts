/** The `matching` section of a schema, as a user writes it. */

import * as v from 'valibot';
import { isPlainObject, plainObject } from '../schema/normalise-json.js';
import { CALENDAR_NAMES, type CalendarName } from './calendars.js';

/**
 * The difference that is accepted between the two parties' values of one field. Bounds are included.
 * If `absolute` and `relative` are both given, either suffices.
 *
 * @category Matching rules
 * @experimental
 */
export interface ToleranceDefinition {
  /** The largest difference, as decimal text. */
  readonly absolute?: string;
  /** The largest difference as a share of the larger magnitude, such as `'0.01'`. It is below 1. */
  readonly relative?: string;
  /** Bounds by size. The first tier whose `upTo` is not below the larger magnitude applies; the last has none. */
  readonly tiers?: readonly (Pick<ToleranceDefinition, 'absolute' | 'relative'> & {
    readonly upTo?: string;
  })[];
  /** The largest distance of two dates in calendar days. */
  readonly days?: number;
  /** The largest distance of two dates in business days of the rules' `calendar`. */
  readonly businessDays?: number;
  /** The largest distance of two timestamps in seconds. */
  readonly seconds?: number;
  /** Whether the field is compared only if both parties have filled it. */
  readonly ifBothFilled?: boolean;
}

/**
 * One pass of the matcher. It has either `key` or `equal`.
 *
 * @category Matching rules
 * @experimental
 */
export interface PassDefinition {
  /** The name of the pass in reports. The default is `pass N`. */
  readonly name?: string;
  /** Pairs rows that are equal in these fields, and then compares all other shared fields. */
  readonly key?: readonly string[];
  /** With `key`: the differences that are accepted, by field. */
  readonly tolerance?: Readonly<Record<string, ToleranceDefinition>>;
  /** With `key`: the shared fields that are not compared. */
  readonly ignore?: readonly string[];
  /** Matches rows that are equal in these fields and in amount, currency and account, and compares no others. */
  readonly equal?: readonly string[];
  /**
   * With `equal`: the fields that may differ. The nearest rows match first, by the first field and then by the next. A
   * number means days, or seconds for a timestamp.
   */
  readonly window?: Readonly<Record<string, number | ToleranceDefinition>>;
  /** With `equal`: a field whose value joins a party's rows into a group, which counts with its total amount. */
  readonly group?: string;
  /** Leaves the pass's matches for a person to confirm: all, or with `equal` those whose rows share no reference. */
  readonly propose?: 'always' | 'unless-same-reference';
}

/**
 * The rules by which two parties match their rows. Each string that is not a value names a field.
 *
 * @category Matching rules
 * @experimental
 */
export interface MatchingDefinition {
  /** The field that names the other party. Two parties do not need it. */
  readonly counterparty?: string;
  /** The amount, an integer or decimal. */
  readonly amount: string;
  /** The currency of the amount. */
  readonly currency?: string;
  /** The account between the two parties. Each account gets its own balance proof. */
  readonly account?: string;
  /** The value date, by which open items age. */
  readonly date?: string;
  /**
   * The party's own identifier of a row. A single field is local. The fields of a list stay shared, unless `local` names
   * them. Without an id, a corrected row counts as a cancelled one and a new one.
   */
  readonly id?: string | readonly string[];
  /** The payment's reference. Rows whose references differ are at most proposed, and a reversal offsets its booking. */
  readonly reference?: string;
  /** A free text, which is local. Each party searches its own for the references of the other party's open rows. */
  readonly referenceIn?: string;
  /** The most matches that a party may withdraw in a period (10,000), and the age from which both must (none). */
  readonly withdrawals?: { readonly maxPerPeriod?: number; readonly maxAgeDays?: number };
  /** The fields that never leave the bank. */
  readonly local?: readonly string[];
  /** How the other party books a field, if not with the same value. Mirroring twice must give the row back. */
  readonly mirror?: Readonly<
    Record<string, 'negate' | { readonly swap: string } | { readonly map: Readonly<Record<string, string>> }>
  >;
  /** The value that marks the payer's row, if amounts have no sign. Otherwise the payer's amount is negative. */
  readonly payer?: { readonly field: string; readonly value: string };
  /**
   * The calendar for `businessDays`. A day is closed if it is closed in any of the named calendars, on the
   * `weekend` (1 is Monday; the default is 6 and 7), or among the `holidays`.
   */
  readonly calendar?: {
    readonly names?: readonly CalendarName[];
    readonly weekend?: readonly number[];
    readonly holidays?: readonly string[];
  };
  /** The most by which the tolerated amounts of one pair, currency and period may differ in total. */
  readonly maxToleratedTotal?: string;
  /** The names under which files and reports show a row's status, such as a regulator's codes. */
  readonly statuses?: {
    /** The status of matched rows that are equal or within tolerance. */
    readonly reconciled: string;
    /** The status of rows that are paired, but differ by more than the rules allow. */
    readonly withDifferences: string;
    /** The status of rows that are unpaired, ambiguous, or in a pair that is not confirmed. */
    readonly unpaired: string;
  };
  /** The passes, in order. Rows that are equal in all shared fields are matched before the first. */
  readonly passes: readonly PassDefinition[];
}

const names = v.array(v.string());
const wholeNumber = (least: number, most: number) =>
  v.custom<number>(
    (value) => Number.isInteger(value) && (value as number) >= least && (value as number) <= most,
    `is not a whole number from ${least} to ${most}`,
  );
const decimalText = v.optional(
  v.custom<string>((value) => typeof value === 'string', 'is not a number in quotes, such as "0.05"'),
);
const bounds = { absolute: decimalText, relative: decimalText };
const status = v.pipe(v.string(), v.regex(/^\P{Cc}{1,64}$/u, 'is not 1 to 64 printable characters'));

/** @internal */
export const toleranceShape = v.strictObject({
  ...bounds,
  tiers: v.optional(v.array(v.strictObject({ ...bounds, upTo: decimalText }))),
  days: v.optional(wholeNumber(0, 3660)),
  businessDays: v.optional(wholeNumber(0, 3660)),
  seconds: v.optional(wholeNumber(0, 3660 * 86_400)),
  ifBothFilled: v.optional(v.boolean()),
});

/** @internal */
export const mirrorShape = v.strictObject({
  swap: v.optional(v.string()),
  map: v.optional(
    v.custom<Record<string, string>>(
      (map) => isPlainObject(map) && Object.values(map).every((value) => typeof value === 'string'),
      'is not an object of strings',
    ),
  ),
});

/** @internal */
export const passShape = v.strictObject({
  name: v.optional(v.string()),
  key: v.optional(names),
  tolerance: v.optional(plainObject),
  ignore: v.optional(names),
  equal: v.optional(names),
  window: v.optional(plainObject),
  group: v.optional(v.string()),
  propose: v.optional(v.picklist(['always', 'unless-same-reference'])),
});

/** @internal */
export const matchingShape = v.strictObject({
  counterparty: v.optional(v.string()),
  amount: v.string(),
  currency: v.optional(v.string()),
  account: v.optional(v.string()),
  date: v.optional(v.string()),
  id: v.optional(
    v.custom<string | string[]>(
      (id) => [id].flat().every((name) => typeof name === 'string'),
      'is neither a field nor a list of fields',
    ),
  ),
  reference: v.optional(v.string()),
  referenceIn: v.optional(v.string()),
  withdrawals: v.optional(
    v.strictObject({
      maxPerPeriod: v.optional(wholeNumber(1, 100_000)),
      maxAgeDays: v.optional(wholeNumber(0, 3660)),
    }),
  ),
  local: v.optional(names),
  mirror: v.optional(plainObject),
  payer: v.optional(v.strictObject({ field: v.string(), value: v.string() })),
  calendar: v.optional(
    v.strictObject({
      names: v.optional(v.array(v.picklist(CALENDAR_NAMES))),
      weekend: v.optional(v.array(wholeNumber(1, 7))),
      holidays: v.optional(names),
    }),
  ),
  maxToleratedTotal: decimalText,
  statuses: v.optional(v.strictObject({ reconciled: status, withDifferences: status, unpaired: status })),
  passes: v.array(passShape),
});
