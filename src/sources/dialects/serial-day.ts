/** The serial number of 1970-01-01. Spreadsheets count days from 1899-12-30. */
const SERIAL_EPOCH = 25_569n;
/**
 * The lowest accepted serial number, that of 1900-03-01. Earlier ones are off by one, because spreadsheets
 * assume a 29 February 1900.
 */
const FIRST = 61n;
/** The serial number of 9999-12-31. */
const LAST = 2_958_465n;

/**
 * Converts a spreadsheet's serial date (in the 1900 date system) to days since 1970-01-01, or returns null if
 * it is invalid.
 */
export function serialDay(text: string): bigint | null {
  const digits = /^([0-9]{2,7})(?:[.,]0+)?$/.exec(text)?.[1];
  const serial = BigInt(digits ?? '0');
  return serial < FIRST || serial > LAST ? null : serial - SERIAL_EPOCH;
}
