import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type ConflictRow, VERSION_DIGEST_LENGTH } from '../../data/conflict/conflict.js';
import { mayBeVersion } from '../../data/conflict/withheld-digests.js';
import type { EpochContext } from '../context.js';
import { differencesInRows } from './amendment.js';
import { commitmentIn, type DecodedDraft } from './reading.js';
import type { NonAttester } from './silent-input.js';

/** The rows of a table in which an input has a version that the table does not show. */
export function* rowsWithHiddenVersion(rows: Iterable<ConflictRow>, place: number): Generator<ConflictRow> {
  for (const row of rows) {
    const version = row.column[place]!;
    if (version > 0 && row.digests[version - 1] === null) yield row;
  }
}

/**
 * Whether a draft has the column of a bank that did not attest it as that bank's own signature has it. Only for its inputs:
 * they hold the records under U.
 */
export function matchesSignedColumn(
  context: EpochContext,
  read: DecodedDraft,
  nonAttester: NonAttester,
): boolean {
  const { versions } = nonAttester;
  const place = read.draft.header.inputs.indexOf(nonAttester.bank);
  const held = new Map<string, Uint8Array>();
  for (const row of read.table.rows) {
    const digest = row.digests[row.column[place]! - 1];
    if (digest) held.set(toHex(row.id), digest);
  }
  let from = 0;
  for (const row of rowsWithHiddenVersion(read.table.rows, place)) {
    const version = versions.subarray(from, from + VERSION_DIGEST_LENGTH);
    from += VERSION_DIGEST_LENGTH;
    // A version that the table shows belongs to its class.
    if (from > versions.length || !mayBeVersion(row, row.column[place]!, version)) return false;
    held.set(toHex(row.id), version);
  }
  if (from !== versions.length) return false;
  const { digest } = context.own.keyed(read.newView.sketchKey);
  const dataset = digest.of(differencesInRows(context, read, held));
  // Fewer than it committed to has a bank of whose records some stand aside: that is taken in by its amendment.
  return (
    dataset.records === commitmentIn(read, nonAttester.bank).records &&
    equalBytes(dataset.digest, nonAttester.records)
  );
}
