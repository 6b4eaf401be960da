/** Turns the rows that differ between two exports into changes of records, if that equals reading the export whole. */

import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { RecordChange } from '../../data/base/claims.js';
import { keyDigestAt } from '../../data/records/merge.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Dialect } from '../../sources/dialects/dialect.js';
import { readCsv } from '../../sources/readers/csv/read-csv.js';
import type { ReadTable } from '../../sources/table/table-loader.js';
import { statSync } from '../../system/files.js';
import { StorageFault } from '../datasets/page-file.js';
import { excerptBytes, type RowChanges } from './export-copy.js';

/** The earlier export's rules and keys. Its rows must be independent of each other. */
interface EarlierTable {
  readonly schema: Schema;
  readonly dialect: Dialect;
  isHeld(keyDigest: Uint8Array): boolean;
}

/**
 * Returns the changes from one export to the next, with the tables of the removed and the added rows. Returns null
 * if only a whole read can tell the changes.
 * @throws the errors of `readCsv`, with line numbers that mean nothing
 */
export function changesBetween(
  rows: RowChanges,
  { schema, dialect, isHeld }: EarlierTable,
): { changes: RecordChange[]; removed: ReadTable; added: ReadTable } | null {
  const options = { file: 'the changed rows', dialect };
  const removed = readCsv(schema, excerptBytes(rows.removed), options);
  const added = readCsv(schema, excerptBytes(rows.added), options);
  if (!removed.hasIndependentRows || !added.hasIndependentRows) return null;
  const removals = recordsOf(removed).map(({ keyDigest }) => ({ keyDigest, bytes: null }));
  const additions = recordsOf(added);
  const freedKeys = new Set(removals.map(({ keyDigest }) => toHex(keyDigest)));
  // A key that is held and was not freed is also in an unchanged row.
  if (additions.some(({ keyDigest }) => !freedKeys.has(toHex(keyDigest)) && isHeld(keyDigest))) return null;
  return { changes: [...removals, ...additions], removed, added };
}

function recordsOf({ dataset: { store, rows } }: ReadTable): RecordChange[] {
  return Array.from(rows, (row) => ({ keyDigest: keyDigestAt(store, row), bytes: store.bytes(row) }));
}

/** Passes over an error of the input or the disk. The whole read that follows reports it, with the right line. */
export function nullIfRefused(error: unknown): null {
  if (isConcordatError(error) || error instanceof StorageFault) return null;
  throw error;
}

/** Returns the settings by which a source is read, such as a dialect with its selection of rows, as comparable text. */
export const rulesOf = (settings: object): string =>
  JSON.stringify(settings, (_, value) => (value instanceof Map ? [...value] : value));

/** Returns a text that changes whenever a file is written or replaced. */
export function versionOf(path: string | null): string {
  const stats = path === null ? undefined : statSync(path, { bigint: true, throwIfNoEntry: false });
  return [stats?.ino, stats?.size, stats?.ctimeNs].join();
}
