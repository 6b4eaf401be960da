import { utf8Length } from '../../crypto/encoding/io.js';
import { ConcordatError } from '../../errors/error.js';
import {
  DAY_MS,
  formatDay,
  formatTimestamp,
  MAX_DAY,
  MIN_DAY,
  parseDay,
  parseTimestamp,
  type TimestampForm,
  timeParts,
} from './date.js';
import { compileDateFormat, type DateReader } from './date-format.js';
import { type Field, MAX_INTEGER } from './field.js';
import { isNfc, normaliseText } from './normalise.js';
import { plainDecimal } from './plain-forms.js';
import { REDACTED, redactValue } from './redaction.js';

/**
 * The value of one field. Floats are never used.
 * - integer: the number.
 * - decimal: the number times 10^scale.
 * - date: days since 1970-01-01.
 * - timestamp: milliseconds since 1970-01-01T00:00:00Z.
 * - string and enum: the text, which is never empty.
 * - boolean: true or false.
 *
 * An optional field without a value is `null`.
 */
export type Value = bigint | string | boolean | null;

/** The reason why a value is invalid. `reason` is phrased to follow the field's name. */
export type ValueError = {
  /** A value does not fit the type or the limits of its field. */
  readonly code: 'VALUE_INVALID';
  readonly field: string;
  readonly reason: string;
};

/** Throws a typed {@link ValueError}. */
export function throwValueError(field: string, reason: string): never {
  throw new ConcordatError<ValueError>({ code: 'VALUE_INVALID', field, reason }, `"${field}" ${reason}`);
}

/** A limit on the length of a number's text, above what any field needs. */
const MAX_NUMBER_LENGTH = 256;

const MIN_INTEGER = -MAX_INTEGER - 1n;
const MIN_TIME = MIN_DAY * DAY_MS;
const MAX_TIME = (MAX_DAY + 1n) * DAY_MS - 1n;

/** Quotes a text for an error message, truncated to 40 characters. */
export const quoteText = (text: string): string =>
  JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);

/**
 * Checks that a value is valid for a field. It uses no Unicode table, so every runtime gives the same
 * verdict.
 * @throws {@link ValueError} for a wrong type, a value out of bounds, an empty text, or a lone surrogate
 */
export function checkValue(field: Field, value: Value): void {
  if (value === null) {
    if (!field.optional) throwValueError(field.name, 'is absent and not optional');
    return;
  }
  switch (field.type) {
    case 'integer':
    case 'decimal':
      checkRange(field.name, value, MIN_INTEGER, MAX_INTEGER);
      if (field.min !== undefined && (value as bigint) < field.min) {
        throwValueError(field.name, `is below its min, ${formatValue(field, field.min)}`);
      }
      if (field.max !== undefined && (value as bigint) > field.max) {
        throwValueError(field.name, `is above its max, ${formatValue(field, field.max)}`);
      }
      break;
    case 'date':
      checkRange(field.name, value, MIN_DAY, MAX_DAY);
      break;
    case 'timestamp':
      checkRange(field.name, value, MIN_TIME, MAX_TIME);
      break;
    case 'boolean':
      if (typeof value !== 'boolean') throwValueError(field.name, 'is not a boolean');
      break;
    case 'enum':
      if (typeof value !== 'string' || !field.values.includes(value)) {
        throwValueError(field.name, `is none of ${field.values.map(quoteText).join(', ')}`);
      }
      break;
    case 'string':
      checkText(field.name, value, field.maxLength);
  }
}

function checkRange(name: string, value: Value, low: bigint, high: bigint): void {
  if (typeof value !== 'bigint') throwValueError(name, 'is not a bigint');
  else if (value < low || value > high) throwValueError(name, 'is out of range');
}

function checkText(name: string, value: Value, maxLength: number): void {
  if (typeof value !== 'string') throwValueError(name, 'is not a string');
  if (value === '') throwValueError(name, 'is empty');
  if (!value.isWellFormed()) throwValueError(name, 'has a lone surrogate');
  // A UTF-16 unit takes one to three bytes, so neither long nor short texts need an exact count.
  if (value.length > maxLength || (3 * value.length > maxLength && utf8Length(value) > maxLength)) {
    throwValueError(name, `is longer than ${maxLength} bytes`);
  }
}

/**
 * Formats a value, for example as `12.50`, `2017-12-15`, `2017-12-15T08:30:00Z` or `true`. Null gives an
 * empty text. {@link parseValue} reads the text back to the same value.
 */
export function formatValue(field: Field, value: Value): string {
  if (typeof value !== 'bigint') return value === null ? '' : String(value);
  switch (field.type) {
    case 'decimal':
      return formatDecimal(value, field.scale);
    case 'date':
      return formatDay(value);
    case 'timestamp':
      return formatTimestamp(value);
    default:
      return value.toString();
  }
}

/** @internal Formats `value` / 10^scale with exactly `scale` digits after the point. */
export function formatDecimal(value: bigint, scale: number): string {
  const digits = (value < 0n ? -value : value).toString().padStart(scale + 1, '0');
  const whole = digits.slice(0, digits.length - scale);
  return (value < 0n ? '-' : '') + (scale === 0 ? whole : `${whole}.${digits.slice(-scale)}`);
}

/**
 * Parses a text into a value of the field, without applying its `normalise` steps (see {@link readValue}).
 * Surrounding space is ignored except in strings. An empty text is null for an optional field, and is refused
 * otherwise.
 *
 * - Integers and decimals: an optional sign (the minus may be U+2212) and ASCII digits. Nothing is rounded,
 *   so digits beyond the scale must be zeros.
 * - Booleans: true, false, yes, no, their first letters, 1 or 0, in any case.
 * - Dates: `yyyy-MM-dd` or the field's formats. A text that two formats read as different dates is refused.
 * - Timestamps: ISO 8601 with a zone.
 *
 * @param requiresNfc whether a string must be in Unicode form C, as a bank's own input must. Pass false for a
 * text on which all banks must give one verdict, because their runtimes may have different Unicode tables.
 * @throws {@link ValueError}
 */
export function parseValue(field: Field, text: string, requiresNfc = true): Value {
  const trimmed = field.type === 'string' ? text : text.trim();
  if (trimmed === '') return field.optional ? null : throwValueError(field.name, 'is empty');
  const value = readKind(field, trimmed);
  checkValue(field, value);
  if (requiresNfc && field.type === 'string' && !isNfc(value)) {
    throwValueError(field.name, 'is not in Unicode form C');
  }
  return value;
}

/**
 * Applies the field's `normalise` steps to a cell's text, and parses it with {@link parseValue}.
 * @throws {@link ValueError}
 */
export function readValue(field: Field, text: string): Value {
  return parseValue(field, normaliseText(field.normalise, text));
}

/** Quotes a field's text for an error message, or gives the placeholder if the field is sensitive. */
export const quoteCell = (field: Pick<Field, 'sensitive'>, text: string): string =>
  field.sensitive ? REDACTED : quoteText(text);

const timestampProblem = (text: string): string =>
  (timeParts(text)?.fraction.length ?? 0) > 3
    ? 'is finer than a millisecond'
    : 'is not an ISO 8601 time with a zone';

/**
 * Parses a field's timestamp, or returns null if it is malformed.
 * @throws `VALUE_INVALID` if the time is out of range
 */
export const readTimestamp = (field: Field, text: string, form?: TimestampForm): bigint | null =>
  parseTimestamp(text, form, () =>
    throwValueError(field.name, `${quoteCell(field, text)} is outside the years 1 to 9999 in UTC`),
  );

function readKind(field: Field, text: string): Value {
  switch (field.type) {
    case 'integer':
      return (
        (text.includes('.') ? null : parseDecimal(text, 0)) ??
        throwValueError(field.name, `${quoteCell(field, text)} is not an integer`)
      );
    case 'decimal':
      return (
        parseDecimal(text, field.scale) ??
        throwValueError(
          field.name,
          `${quoteCell(field, text)} is not a decimal of at most ${field.scale} digits after the point`,
        )
      );
    case 'date':
      return (
        readDay(field, field.formats, field.pivot, text) ??
        throwValueError(field.name, `${quoteCell(field, text)} is not a date in ${expected(field)}`)
      );
    case 'timestamp':
      return (
        readTimestamp(field, text) ??
        throwValueError(field.name, `${quoteCell(field, text)} ${timestampProblem(text)}`)
      );
    case 'boolean':
      if (/^(true|t|yes|y|1)$/i.test(text)) return true;
      if (/^(false|f|no|n|0)$/i.test(text)) return false;
      return throwValueError(field.name, `${quoteCell(field, text)} is not a boolean`);
    default:
      return text;
  }
}

/**
 * Parses a decimal number exactly, scaled by 10^scale. Returns null if the text is not a plain decimal, has
 * non-zero digits beyond the scale, or exceeds 256 characters. The length is checked first, because parsing a
 * bigint takes more than linear time.
 */
export function parseDecimal(text: string, scale: number): bigint | null {
  if (text.length > MAX_NUMBER_LENGTH) return null;
  const plain = plainDecimal(text, scale);
  if (plain !== null) return plain;
  const match = /^([-+\u2212]?)([0-9]*)(?:\.([0-9]+))?$/.exec(text);
  if (!match || !/[0-9]/.test(text)) return null;
  const fraction = (match[3] ?? '').replace(/0+$/, '');
  if (fraction.length > scale) return null;
  const magnitude = BigInt(match[2]! + fraction.padEnd(scale, '0'));
  return match[1] === '' || match[1] === '+' ? magnitude : -magnitude;
}

type DateField = Extract<Field, { readonly type: 'date' }>;
const expected = (field: DateField): string => ['yyyy-MM-dd', ...field.formats].join(', ');

/** The cache of compiled formats for each list of formats. */
const readers = new WeakMap<readonly string[], readonly DateReader[]>();

/**
 * Parses a date as `yyyy-MM-dd` or in one of the formats, or returns null if none matches.
 * @throws {@link ValueError} if two formats give different dates, because the order of the formats does not
 * show what a bank meant
 */
export function readDay(
  field: Pick<Field, 'name' | 'sensitive'>,
  formats: readonly string[],
  pivot: number,
  text: string,
): bigint | null {
  const iso = parseDay(text);
  if (iso !== null) return iso;
  let compiled = readers.get(formats);
  if (!compiled) {
    compiled = formats.map(compileDateFormat);
    readers.set(formats, compiled);
  }
  let first: { readonly day: bigint; readonly format: string } | null = null;
  for (const [i, read] of compiled.entries()) {
    const day = read(text, pivot);
    if (day === null) continue;
    const format = formats[i]!;
    if (first === null) first = { day, format };
    else if (first.day !== day) {
      const [one, other] = [first.day, day].map((each) => redactValue(field, formatDay(each)));
      throwValueError(
        field.name,
        `${quoteCell(field, text)} is two days: ${one} as ${first.format}, ${other} as ${format}`,
      );
    }
  }
  return first?.day ?? null;
}
