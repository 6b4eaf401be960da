/**
 * The lengths to which dealers pad records. A bank deals before it can know that the other columns of a draft
 * are true, so a Byzantine leader can have any record dealt, though never opened, and sees the length of its
 * slices.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { PROFILE_RULES, type Profile } from '../../../consortium/manifest/parameters.js';
import type { Dataset } from '../../../data/records/dataset.js';
import { formatKey, longestRecord, MAX_RECORD_BYTES } from '../../../data/schema/record.js';
import { redactKey } from '../../../data/schema/redaction.js';

/** The longest record of a dataset is rounded up to a multiple of this many bytes. */
const PADDING_STEP = 64;
/** The smallest size class in bytes. Each further class doubles it. */
const SMALLEST_CLASS = 256;
/**
 * A record gets a notice if it is more than this many times as long as the average, and as the smallest
 * class.
 */
const NOTICE_FACTOR = 4;

/**
 * Returns the padded length of a record. Without size classes, it does not depend on the record. With or
 * without them, it can reveal `longest` to within 64 bytes. All lengths are in bytes, without OPRF elements.
 * @param longest the length of the longest record in the base and the dealer's claims
 */
export function paddedLength(
  { schema, profile }: Pick<Manifest, 'schema' | 'profile'>,
  longest: number,
  length: number,
): number {
  const limit = Math.min(PADDING_STEP * Math.ceil(longest / PADDING_STEP), longestRecord(schema));
  if (!PROFILE_RULES[profile].hasSizeClasses) return limit;
  let sizeClass = SMALLEST_CLASS;
  while (sizeClass < length) sizeClass *= 2;
  return Math.min(sizeClass, limit);
}

/**
 * Returns a notice if the longest of these records makes every dispute expensive, and otherwise none. It
 * quotes the record's key, without sensitive fields, so it must not be logged.
 * @param usualLength the length in bytes with which to compare a record that is the only one
 */
export function paddingNotices(
  profile: Profile,
  { schema, store, rows }: Dataset,
  usualLength = Infinity,
): string[] {
  const { padsRecords, hasSizeClasses } = PROFILE_RULES[profile];
  if (!padsRecords || hasSizeClasses || longestRecord(schema) <= NOTICE_FACTOR * SMALLEST_CLASS) return [];
  const buffer = new Uint8Array(MAX_RECORD_BYTES);
  let longest = { row: 0, length: 0 };
  let total = 0;
  for (const row of rows) {
    const length = store.write(row, buffer, 0);
    total += length;
    if (length > longest.length) longest = { row, length };
  }
  const usual = rows.length > 1 ? Math.round((total - longest.length) / (rows.length - 1)) : usualLength;
  if (longest.length <= NOTICE_FACTOR * Math.max(usual, SMALLEST_CLASS)) return [];
  const key = JSON.stringify(redactKey(schema, formatKey(schema, store.entry(longest.row).values)));
  const padded = paddedLength({ schema, profile }, longest.length, usual);
  return [
    [
      `the row with the key ${key} has ${longest.length} bytes,`,
      `so the ${profile} profile pads every disputed record to at least ${padded} bytes, although others have about ${usual}:`,
      'shorten the longest rows, or reconcile them in a separate table',
    ].join(' '),
  ];
}
