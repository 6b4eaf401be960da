import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type ConflictRow, VERSION_DIGEST_LENGTH } from '../../data/conflict/conflict.js';
import { mayBeVersion } from '../../data/conflict/withheld-digests.js';
import type { EpochContext } from '../context.js';
import { differencesInRows } from './amendment.js';
import { commitmentIn, type DecodedDraft } from './reading.js';
import type { NonAttester } from './silent-input.js';

/** Yields the rows in which the input at position `place` holds a version whose digest the table hides. */
export function* rowsWithHiddenVersion(rows: Iterable<ConflictRow>, place: number): Generator<ConflictRow> {
  for (const row of rows) {
    const version = row.column[place]!;
    if (version > 0 && row.digests[version - 1] === null) yield row;
  }
}

/**
 * Whether a non-attesting bank's column matches the digest of records that it signed. Only inputs can check
 * this, because it takes the common records.
 */
export function matchesSignedColumn(
  context: EpochContext,
  decoded: DecodedDraft,
  nonAttester: NonAttester,
): boolean {
  const { versions } = nonAttester;
  const place = decoded.draft.header.inputs.indexOf(nonAttester.bank);
  const held = new Map<string, Uint8Array>();
  for (const row of decoded.table.rows) {
    const digest = row.digests[row.column[place]! - 1];
    if (digest) held.set(toHex(row.id), digest);
  }
  let from = 0;
  for (const row of rowsWithHiddenVersion(decoded.table.rows, place)) {
    const version = versions.subarray(from, from + VERSION_DIGEST_LENGTH);
    from += VERSION_DIGEST_LENGTH;
    // A hidden version must not be one that the table shows for another class.
    if (from > versions.length || !mayBeVersion(row, row.column[place]!, version)) return false;
    held.set(toHex(row.id), version);
  }
  if (from !== versions.length) return false;
  const { digest } = context.own.keyed(decoded.newView.sketchKey);
  const dataset = digest.of(differencesInRows(context, decoded, held));
  // A bank whose key ids collide has fewer records here than it committed to. Such a bank joins by an
  // inclusion request instead.
  return (
    dataset.records === commitmentIn(decoded, nonAttester.bank).records &&
    equalBytes(dataset.digest, nonAttester.records)
  );
}
