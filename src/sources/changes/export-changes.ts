/** Turns the rows that differ between two exports into changes of records, if that equals reading the export whole. */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { RecordChange } from '../../data/base/claims.js';
import type { Dataset } from '../../data/records/dataset.js';
import { searchKey } from '../../data/records/key-order.js';
import { keyDigestAt } from '../../data/records/merge.js';
import type { Schema } from '../../data/schema/schema.js';
import { statSync } from '../../system/files.js';
import type { TableFile } from '../bank-tables.js';
import type { Dialect } from '../dialects/dialect.js';
import { readCsv } from '../readers/csv/read-csv.js';
import { exclusionNotices } from '../table/row-filter.js';
import type { NoticeFacts, ReadTable } from '../table/table-loader.js';
import { excerptBytes, type RowChanges } from './export-copy.js';

/** The earlier export's rules and keys. Its rows must be independent of each other. */
interface EarlierTable {
  readonly schema: Schema;
  readonly dialect: Dialect;
  isHeld(keyDigest: Uint8Array): boolean;
}

/**
 * Returns the changes from one export to the next, with the tables of the removed and the added rows. Returns null
 * if only a whole read can tell the changes. The removals come first, and then the additions in key-digest order.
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

/**
 * Returns the table of an export, with changes to an earlier table in place of its dataset. The notices are those of
 * a whole read, but the counts and samples in `columns` cover only the added rows. Returns null if only a whole read
 * can tell the table.
 * @param earlier the table of the export from which these rows differ; its rows must be independent of each other
 * @throws as {@link changesBetween} does
 */
export function changedTable(
  earlier: { readonly dataset: Dataset; readonly noticeFacts: NoticeFacts },
  rows: RowChanges,
  { file, dialect }: TableFile,
): (Omit<ReadTable, 'dataset'> & { readonly changes: readonly RecordChange[] }) | null {
  const held = earlier.dataset;
  const isHeld = (key: Uint8Array) => searchKey(held.store, held.rows, key) >= 0;
  const found = changesBetween(rows, { schema: held.schema, dialect, isHeld });
  if (!found) return null;
  const { changes, removed, added } = found;
  const noticeFacts = updatedFacts(earlier.noticeFacts, removed.noticeFacts, added.noticeFacts);
  // An export without records gets a notice.
  if (!noticeFacts || held.size + added.dataset.size === removed.dataset.size) return null;
  const notices = [...noticeFacts.ofHeader, ...exclusionNotices(dialect.where, noticeFacts.excluded)].map(
    (notice) => `${file}: ${notice}`,
  );
  return { ...added, changes, notices, noticeFacts };
}

/** Returns the facts of a table after a change of rows, or null if it may now have a notice about particular rows. */
function updatedFacts(
  before: NoticeFacts,
  removed: NoticeFacts | null,
  added: NoticeFacts | null,
): NoticeFacts | null {
  if (!removed || !added) return null;
  // The removed rows may have been the only ones to show that a separator is a decimal point.
  if (removed.rulesOutThousands.some((did, field) => did && !added.rulesOutThousands[field])) return null;
  const excluded = before.excluded.map((rows, i) => rows - removed.excluded[i]! + added.excluded[i]!);
  return { ...added, excluded };
}

function recordsOf({ dataset: { store, rows } }: ReadTable): RecordChange[] {
  return Array.from(rows, (row) => ({ keyDigest: keyDigestAt(store, row), bytes: store.bytes(row) }));
}

/** Returns the settings by which a source is read, such as a dialect with its selection of rows, as comparable text. */
export const rulesOf = (settings: object): string =>
  JSON.stringify(settings, (_, value) => (value instanceof Map ? [...value] : value));

/** Returns a text that changes whenever a file is written or replaced. */
export function versionOf(path: string | null): string {
  const stats = path === null ? undefined : statSync(path, { bigint: true, throwIfNoEntry: false });
  return [stats?.ino, stats?.size, stats?.ctimeNs].join();
}
