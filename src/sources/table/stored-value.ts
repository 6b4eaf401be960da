/** Conversions of cells that a source stores as numbers or times, rather than as text. */

import type { Field } from '../../data/schema/field.js';
import { redactValue } from '../../data/schema/redaction.js';
import { quoteCell, throwValueError } from '../../data/schema/value.js';
import { withoutExponent } from '../dialects/plain-number.js';
import type { FloatKind } from '../source-row.js';

/** Strips trailing fractional zeros, so that a sheet's 21 equals a database's 21.00. Other texts are kept. */
export const withoutScale = (text: string): string => text.replace(/^(-?\d+)(?:(\.\d*[1-9])|\.)0*$/, '$1$2');

/** A time of day without an offset or in UTC, perhaps after a day. */
const STORED_TIME = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d:\d\d:)([\d.]+)(Z|\+00)?$/;

/**
 * Returns the one spelling of a stored number or time, whichever reader wrote it out: `0.0525` or
 * `2026-03-01 10:00:00.5+00`. Times are spelt as PostgreSQL and DuckDB export them to CSV.
 */
export function storedText(text: string): string {
  const time = STORED_TIME.exec(text);
  if (!time) return withoutScale(text.replace(/^(?<sign>-?)\./, '$<sign>0.'));
  const [, day, hoursAndMinutes, seconds, zone] = time;
  const clock = `${hoursAndMinutes}${withoutScale(seconds!)}${zone ? '+00' : ''}`;
  return day ? `${day} ${clock}` : clock;
}

/**
 * For each kind of float, the significant digits that it always keeps, and the number of units of a field's
 * last digit from which it is not trusted to tell two neighbouring values apart. Floats below `leastNormal`
 * are subnormal.
 */
const PRECISION = {
  single: { digits: 6, units: 2 ** 23, leastNormal: 2 ** -126 },
  double: { digits: 15, units: 1e15, leastNormal: 2 ** -1022 },
  spreadsheet: { digits: 15, units: 1e15, leastNormal: 2 ** -1022 },
};

/** Returns whether a float of this size tells apart neighbouring numbers with `scale` decimals. */
export const holdsScale = (value: number, kind: FloatKind, scale: number): boolean =>
  Math.abs(value) * 10 ** scale < PRECISION[kind].units;

/** The distance that is always rounded away, in units of the field's last digit. */
const MIN_TOLERANCE = 1e-6;
/** The error of arithmetic grows with the number, so the tolerance is at least this fraction of it. */
const RELATIVE_TOLERANCE = 1e-15;
/** The limit on that growth, in units of the field's last digit. */
const MAX_TOLERANCE = 1e-3;

/**
 * Returns the decimal at the field's scale that a float stands for. The float must be the nearest one to that
 * decimal, or lie within the tolerance above.
 * @param text a text that identifies the float
 * @throws {@link ValueError} if the float is further away, or too large to hold the scale
 */
export function roundFloat(field: Field, text: string, kind: FloatKind, scale: number): string {
  // A sheet stores all numbers as floats, and those that are read without consent stay valid with it.
  if (kind === 'spreadsheet' && isShortDecimal(text, kind) && (text.split('.')[1]?.length ?? 0) <= scale) {
    return text;
  }
  const nearestFloat = (decimal: string) =>
    kind === 'single' ? Math.fround(Number(decimal)) : Number(decimal);
  const value = nearestFloat(text);
  if (!Number.isFinite(value)) {
    throwValueError(field.name, `${quoteCell(field, text)} is not a finite number`);
  }
  expectNormal(field, text, kind);
  const units = Math.abs(value) * 10 ** scale;
  const precision = scale === 0 ? 'whole numbers' : `${scale} digits after the point`;
  if (!holdsScale(value, kind, scale)) {
    throwValueError(
      field.name,
      `${quoteCell(field, text)} is too large for its float to hold ${precision}: store it as a decimal or a text, from its original digits`,
    );
  }
  const rounded = value.toFixed(scale);
  const distance = Math.abs(value - Number(rounded)) * 10 ** scale;
  const tolerance = Math.min(Math.max(MIN_TOLERANCE, RELATIVE_TOLERANCE * units), MAX_TOLERANCE);
  if (nearestFloat(rounded) !== value && distance > tolerance) {
    throwValueError(
      field.name,
      `${quoteCell(field, text)} is too far from ${redactValue(field, rounded)} to be the error of a float: round it where it is exported`,
    );
  }
  return rounded;
}

/**
 * Returns the shortest text that identifies a float, for a field that has no scale to round it to, such as a
 * string. Equal floats give equal texts, and different ones do not.
 * @throws {@link ValueError} if the float is so large that it may be an id which has lost digits, or is
 * subnormal
 */
export function exactFloat(field: Field, text: string, kind: FloatKind): string {
  // The format of a sheet's cell may add leading zeros.
  if (kind === 'spreadsheet' && isShortDecimal(text, kind)) return withoutScale(text);
  const value = Number(text.replace(/inf$/, 'Infinity'));
  if (Number.isFinite(value) && !holdsScale(value, kind, 0)) {
    throwValueError(
      field.name,
      `${quoteCell(field, text)} is a float that may have lost digits: store it as a text, from its original digits`,
    );
  }
  expectNormal(field, text, kind);
  const shortest = kind === 'single' ? singleText(Math.fround(value)) : String(value);
  return withoutExponent(shortest) ?? shortest;
}

/** Formats a float of 32 bits with only as many digits as identify it, as databases do. */
export function singleText(value: number): string {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return String(short);
  }
  return String(Number(value.toPrecision(9)));
}

function expectNormal(field: Field, text: string, kind: FloatKind): void {
  const magnitude = Math.abs(Number(text));
  if (magnitude !== 0 && magnitude < PRECISION[kind].leastNormal) {
    throwValueError(
      field.name,
      `${quoteCell(field, text)} is a subnormal float, probably the bits of an integer such as R's integer64: export the column as integers or text`,
    );
  }
}

/** Returns whether a text is a plain decimal all of whose digits the float is sure to have kept. */
function isShortDecimal(text: string, kind: FloatKind): boolean {
  if (!/^-?\d+(\.\d+)?$/.test(text)) return false;
  return withoutScale(text).replace(/\D/g, '').replace(/^0+/, '').length <= PRECISION[kind].digits;
}
