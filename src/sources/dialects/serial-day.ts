/** Days from 1899-12-30, which spreadsheets count from, to 1970-01-01. */
const SERIAL_EPOCH = 25_569n;
/** The first number from which the count is right: spreadsheets have a 29 February 1900. */
const FIRST = 61n;
/** 9999-12-31. */
const LAST = 2_958_465n;

/** A spreadsheet's number of days, of the system that begins in 1900, as days since 1970-01-01; null for what is none. */
export function serialDay(text: string): bigint | null {
  const digits = /^([0-9]{2,7})(?:[.,]0+)?$/.exec(text)?.[1];
  const serial = BigInt(digits ?? '0');
  return serial < FIRST || serial > LAST ? null : serial - SERIAL_EPOCH;
}
