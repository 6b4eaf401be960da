/**
 * Tells breaks that may be two notations of one value from those of a time that each bank sets for itself.
 */

import { countOccurrences } from '../../data/maps.js';
import { DAY_MS, parseTimestamp, timeParts } from '../../data/schema/date.js';
import type { Field } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Break, BreakSide } from '../../protocol/model/outcome/breaks.js';
import { NOTATIONS, splitCurrency } from '../../sources/inference/notation.js';
import { withoutScale } from '../../sources/table/stored-value.js';
import { hasDayAndMonthSwapped } from './transformations.js';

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
  if (!/^-?\d/.test(text)) return [];
  const numbers = NOTATIONS.numbers
    .map(({ read }) => read(text))
    .map((plain) => plain && withoutScale(plain));
  return [...numbers, ...NOTATIONS.days.map(({ read }) => read(text))].filter((value) => value !== null);
}

/** Returns whether there are several values, and all have some form in common. */
function shareForm(values: readonly unknown[], formsOf: (value: unknown) => unknown[]): boolean {
  const [first = [], ...others] = values.map(formsOf);
  return others.length > 0 && first.some((form) => others.every((forms) => forms.includes(form)));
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
    return shareForm(values, readingsOf) && !differInCurrency(values);
  });
  if (respelt.length === 0) return null;
  return { fields: [...new Set(respelt.map(({ field }) => field!))].sort(), breaks: respelt.length };
}

/** Returns the local times that a text may stand for. A midnight may stand for its day. */
function localTimesOf(text: string): unknown[] {
  const time = timeParts(text);
  if (!time) return [];
  const days = readingsOf(time.day);
  return time.seconds === 0 ? days : days.map((day) => `time ${day} ${time.seconds}`);
}

/** Returns the forms that two notations of one day or time share. */
function timeFormsOf(value: unknown): unknown[] {
  const text = String(value);
  return [...readingsOf(text), ...localTimesOf(text), parseTimestamp(text)].filter((form) => form !== null);
}

/**
 * Returns a day or a time in milliseconds, without its zone, or null for any other value. An ambiguous day
 * gets its first reading.
 */
function millisecondsOf({ type }: Field, value: Value | undefined): bigint | null {
  if (typeof value === 'bigint' && type === 'date') return value * DAY_MS;
  if (typeof value === 'bigint' && type === 'timestamp') return value;
  if (value === null || value === undefined || type === 'decimal') return null;

  const time = timeParts(String(value));
  for (const { read } of NOTATIONS.days) {
    const day = read(time?.day ?? String(value));
    if (day !== null) return day * DAY_MS + 1000n * BigInt(time?.seconds ?? 0);
  }
  return null;
}

/** Returns whether the values of a break may be several notations of one day or time. */
function mayBeOneTime(field: Field, values: readonly (Value | undefined)[]): boolean {
  if (field.type !== 'date' && field.type !== 'timestamp') return shareForm(values, timeFormsOf);
  const [first = null, ...others] = new Set(values);
  return others.some((other) => hasDayAndMonthSwapped(first, other ?? null, field));
}

/** The offsets of time zones, and whole days, are multiples of this. */
const QUARTER_HOUR_MS = 900_000n;
/** The most by which daylight saving time or a slow clock changes the distance between two banks' times. */
const HOUR_MS = 3_600_000n;
/** The fewest different times that show that a field belongs to the record, and not to the load. */
const MIN_TIMES = 3;

/**
 * Returns whether the banks' times are the same distance apart in most breaks, but not in all. Suppose that
 * north writes each payment's day of booking, and south the day after. A payment that is a month apart is
 * then an error.
 * @param disputes the different times of each break, in milliseconds and in ascending order
 */
function hasExceptionToShift(disputes: readonly (readonly bigint[])[]): boolean {
  const shifts = disputes
    .map((times) => times.map((time) => time - times[0]!))
    .filter((offsets) => offsets.every((offset) => offset % QUARTER_HOUR_MS === 0n));
  const counts = countOccurrences(shifts.map(String));
  return [...counts.values()].some((count) => 2 * count > disputes.length && count < disputes.length);
}

/**
 * Returns whether the banks' times are about the same distance apart in most breaks, and off by a day or
 * more in another. This finds the exception among clocks that differ by a few seconds, or in summer time.
 * @param disputes the different times of each break, in milliseconds and in ascending order
 */
function hasOutlier(disputes: readonly (readonly bigint[])[]): boolean {
  const distances = disputes.map((times) => times.at(-1)! - times[0]!).sort(ascending);
  const median = distances[distances.length >> 1]!;
  const deviations = distances.map((distance) => (distance < median ? median - distance : distance - median));
  const usual = deviations.filter((deviation) => deviation <= HOUR_MS);
  return 2 * usual.length > disputes.length && deviations.some((deviation) => deviation >= DAY_MS - HOUR_MS);
}

const ascending = (a: bigint, b: bigint): number => Number(a - b);

/**
 * Returns whether one bank has all times of another, or all but one, in other rows. That happens when a
 * column is sorted apart from its rows, or pasted a row too low.
 */
function hasTimesInOtherRows(field: Field, f: number, breaks: readonly Break[]): boolean {
  const sides = breaks.flatMap((each) => each.sides);
  const timesOf = (bank: string | undefined): Set<bigint> => {
    const own = sides.filter(({ banks }) => banks.some((each) => each === bank));
    return new Set(own.flatMap(({ entry }) => millisecondsOf(field, entry?.values[f]) ?? []));
  };

  const [one, other] = breaks[0]!.sides.filter(({ entry }) => entry).map(({ banks }) => banks[0]);
  const otherTimes = timesOf(other);
  const shared = [...timesOf(one)].filter((time) => otherTimes.has(time));
  return shared.length >= MIN_TIMES && shared.length >= otherTimes.size - 1;
}

/**
 * Returns whether most breaks of a field have days or times, and nothing suggests that these belong to the
 * records. Such signs are one time in two notations, an exception to the usual distance between the banks'
 * times, and times that stand in the wrong rows.
 */
export function looksLikeLoadTime({ fields }: Schema, breaks: readonly Break[], name: string): boolean {
  const f = fields.findIndex((each) => each.name === name);
  const field = fields[f]!;
  const own = breaks.filter((each) => each.field === name);
  const disputes: bigint[][] = [];
  for (const { sides } of own) {
    const values = valuesOf(sides, f);
    const times = values.flatMap((value) => millisecondsOf(field, value) ?? []);
    if (times.length < values.length) continue;
    if (mayBeOneTime(field, values)) return false;
    disputes.push([...new Set(times)].sort(ascending));
  }
  if (2 * disputes.length <= own.length) return false;

  if (new Set(disputes.map(([earliest]) => earliest)).size < MIN_TIMES) return true;
  return !hasExceptionToShift(disputes) && !hasOutlier(disputes) && !hasTimesInOtherRows(field, f, own);
}
