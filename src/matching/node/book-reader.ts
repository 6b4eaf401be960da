/** Reads a bank's rows for a period: from the program's function, or from the source in `node.json`. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { loadAsync, rowLoader } from '../../data/records/row-loader.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { checkValue, formatValue, type Value } from '../../data/schema/value.js';
import { type BadRowHandler, type ExportSettings, locateExport } from '../../node/service/data-source.js';
import {
  callRecords,
  type RecordsFunction,
  type RecordsRequest,
} from '../../node/service/records-function.js';
import { type Book, readBook } from '../../sources/book.js';
import { openSource } from '../../sources/open.js';
import { inputError } from '../../system/errors.js';
import type { BookRow } from '../core/types.js';

/** A bank's rows for a period, with the diagnostics from reading them. */
export interface PeriodRows extends Pick<Book, 'balances' | 'notices'> {
  readonly rows: readonly BookRow[];
  /** The number of bad rows that were skipped. */
  readonly skipped: number;
}

/** Returns the name of the other bank if there are only two, whose rows then need not name it. */
const onlyCounterparty = ({ banks }: Manifest, bank: string): string | undefined =>
  banks.length === 2 ? banks.find(({ id }) => id !== bank)?.id : undefined;

function toBookRows(manifest: Manifest, bank: string, rows: Book['rows']): BookRow[] {
  const { fields, id, counterparty } = matchingRules(manifest.schema);
  const other = onlyCounterparty(manifest, bank);
  const text = (values: readonly Value[], field: number) => formatValue(fields[field]!, values[field]!);
  return rows.map((values) => ({
    // Without an `id` in the rules, the open items identify a row by its contents.
    id: id === null ? '' : text(values, id),
    counterparty: counterparty === null ? other! : text(values, counterparty),
    values,
  }));
}

/**
 * Reads the bank's export, with the same readers, dialects and checks as `concordat match`.
 * @throws the reader's errors; `INPUT_UNREADABLE` if the export is too old, or changed while it was read
 */
export async function readExport(
  settings: ExportSettings,
  manifest: Manifest,
  period: number,
  onBadRow?: BadRowHandler,
): Promise<PeriodRows> {
  const { schema } = manifest;
  const { table, expectUnchanged } = locateExport(settings, schema, period);
  const source = await openSource(table.file, { dialect: table.dialect, schema });
  const counterparty = onlyCounterparty(manifest, settings.bank);
  const { rows, badRows, balances, notices } = await readBook(schema, source, {
    skipBadRows: true,
    counterparty,
  });
  expectUnchanged();
  for (const row of badRows) onBadRow?.(row);
  const [bad] = badRows;
  if (bad && !settings.data?.skipBadRows)
    inputError(bad.file, `${bad.reason}; data.skipBadRows leaves such rows out`, { line: bad.line });
  return { rows: toBookRows(manifest, settings.bank, rows), balances, notices, skipped: badRows.length };
}

/**
 * Gets the rows from the program's function.
 * @throws `RECORDS_FAILED`
 */
export function readProgramRows(
  records: RecordsFunction,
  request: RecordsRequest,
  manifest: Manifest,
  bank: string,
): Promise<PeriodRows> {
  const { schema } = manifest;
  return callRecords(records, request, manifest, 'period', async (objects) => {
    const rows: (readonly Value[])[] = [];
    const load = rowLoader(schema, {}, (values) => {
      for (const [index, field] of schema.fields.entries()) checkValue(field, values[index]!);
      rows.push(values);
    });
    await loadAsync(objects as Iterable<object>, load, request.signal);
    return { rows: toBookRows(manifest, bank, rows), balances: [], notices: [], skipped: 0 };
  });
}
