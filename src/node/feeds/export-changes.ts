/** Turns the rows that differ between two exports into changes of records, if that equals reading the export whole. */

import { toHex } from '../../crypto/encoding/bytes.js';
import { type Claims, heldRecord, type RecordChange } from '../../data/base/claims.js';
import { keyDigestAt } from '../../data/records/merge.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Dialect } from '../../sources/dialects/dialect.js';
import { readCsv } from '../../sources/readers/csv/read-csv.js';
import type { ExportCopy } from './export-copy.js';

/** The largest number of differing rows. With more, a whole read takes less memory and not much more time. */
const MAX_CHANGED_ROWS = 100_000;

/**
 * Returns the changes from one export to the next, or null if only a whole read can tell them.
 * @param claims the records of the earlier export, whose rows must be independent of each other
 * @throws the errors of `readCsv`, with line numbers that mean nothing
 */
export function changesBetween(
  earlier: ExportCopy,
  later: ExportCopy,
  claims: Claims,
  dialect: Dialect,
): RecordChange[] | null {
  const { schema } = claims.records;
  const rows = later.changesSince(earlier);
  if (!rows || rows.removed.length + rows.added.length > MAX_CHANGED_ROWS) return null;
  const removed = recordsOf(schema, earlier.excerpt(rows.removed), dialect);
  const added = recordsOf(schema, later.excerpt(rows.added), dialect);
  if (!removed || !added) return null;
  const freedKeys = new Set(removed.map(({ keyDigest }) => toHex(keyDigest)));
  // A key that is held and was not freed is also in an unchanged row.
  if (added.some(({ keyDigest }) => !freedKeys.has(toHex(keyDigest)) && heldRecord(claims, keyDigest)))
    return null;
  return [...removed.map(({ keyDigest }) => ({ keyDigest, bytes: null })), ...added];
}

function recordsOf(schema: Schema, excerpt: Uint8Array, dialect: Dialect): RecordChange[] | null {
  const { dataset, hasIndependentRows } = readCsv(schema, excerpt, { file: 'the changed rows', dialect });
  if (!hasIndependentRows) return null;
  const { store, rows } = dataset;
  return Array.from(rows, (row) => ({ keyDigest: keyDigestAt(store, row), bytes: store.bytes(row) }));
}
