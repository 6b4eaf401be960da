/** Reads a bank's rows for a reading: from the program's function, or from the source in `node.json`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { loadAsync, rowLoader } from '../../data/records/row-loader.js';
import { type BadRowHandler, type ExportSettings, locateExport } from '../../node/service/data-source.js';
import {
  callRecords,
  type RecordsFunction,
  type RecordsRequest,
} from '../../node/service/records-function.js';
import { digestOf, type ExportedBook, readBook } from '../../sources/book.js';
import { openSource } from '../../sources/open.js';
import { BookBuilder } from '../../sources/table/book-builder.js';
import { inputError, usageError } from '../../system/errors.js';
import type { BookExport } from '../core/book/types.js';

/** A bank's rows, with the diagnostics from reading them. */
export interface ReadRows extends Pick<ExportedBook, 'notices'> {
  readonly source: Omit<BookExport, 'day' | 'isConfirmed'>;
  /** The number of bad rows that were skipped. */
  readonly skipped: number;
}

/** Returns the name of the other bank if there are only two, whose rows then need not name it. */
const onlyCounterparty = ({ banks }: Manifest, bank: string): string | undefined =>
  banks.length === 2 ? banks.find(({ id }) => id !== bank)?.id : undefined;

/**
 * Reads the bank's export, with the same readers, dialects and checks as `concordat match`.
 * @throws the reader's errors; `INPUT_UNREADABLE` if the export is too old, or changed while it was read
 */
export async function readExport(
  settings: ExportSettings,
  manifest: Manifest,
  period: number,
  onBadRow?: BadRowHandler,
): Promise<ReadRows> {
  const { schema } = manifest;
  const { table, expectUnchanged } = locateExport(settings, schema, period);
  const data = settings.data!;
  const kind = data.export ?? inputError('node.json', 'it has no "data.export"');
  const source = await openSource(table.file, { dialect: table.dialect, schema });
  const counterparty = onlyCounterparty(manifest, settings.bank);
  const { badRows, notices, digest, ...read } = await readBook(schema, source, {
    skipBadRows: true,
    counterparty,
    cancelledWhere: data.cancelledWhere,
  });
  expectUnchanged();
  for (const row of badRows) onBadRow?.(row);
  const [bad] = badRows;
  if (bad && !data.skipBadRows)
    inputError(bad.file, `${bad.reason}; data.skipBadRows leaves such rows out`, { line: bad.line });
  return { source: { ...read, kind, digest: digest() }, notices, skipped: badRows.length };
}

/**
 * Gets the rows from the program's function, which returns all live ones.
 * @throws `RECORDS_FAILED`
 */
export function readProgramRows(
  records: RecordsFunction,
  request: RecordsRequest,
  manifest: Manifest,
  bank: string,
): Promise<ReadRows> {
  const { schema } = manifest;
  return callRecords(records, request, manifest, 'period', async (objects) => {
    const builder = new BookBuilder(matchingRules(schema), onlyCounterparty(manifest, bank) ?? '');
    const { rows } = builder;
    const load = rowLoader(schema, {}, (values) => {
      const line = rows.length + 1;
      const problem = builder.add({ line, cells: [] }, [...values]);
      if (problem) usageError(`row ${line}: ${problem}`);
    });
    await loadAsync(objects as Iterable<object>, load, request.signal);
    return { source: { kind: 'full', rows, digest: digestOf(rows) }, notices: [], skipped: 0 };
  });
}
