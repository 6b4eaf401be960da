// Compares the order of the rows in text files and sheets, where a heading or a label may apply to the rows
// below it. A row can have moved to another group only if the files differ in their order, so the guess at
// groups counts only then.

import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Schema } from '../../data/schema/schema.js';
import { throwInputError } from '../../system/errors.js';
import { type BankTables, dialectFileOf } from '../bank-tables.js';
import { type Notice, noticeText } from '../notice.js';
import type { ReadTable } from '../table/table-loader.js';
import type { TableReadResult } from './tables.js';

export const isAboutGroups = ({ kind }: Notice): boolean =>
  kind === 'group-labels' || kind === 'group-headings';

/**
 * Returns whether files that were read have their rows in one order. A source without a layout has no order.
 */
const haveOneOrder = (files: readonly TableReadResult[]): boolean =>
  files.every(({ table }) => table!.order !== null && table!.order === files[0]!.table!.order);

const haveEqualRecords = (a: Dataset, b: Dataset): boolean =>
  a.size === b.size && a.rows.every((row, i) => equalBytes(a.store.bytes(row), b.store.bytes(b.rows[i]!)));

/**
 * Returns whether a notice is about labels that may have moved to other rows without a break. That takes a
 * field in which an empty cell abstains, and records that differ.
 */
function mayLabelsHaveMoved({ column }: Notice, table: ReadTable, all: readonly TableReadResult[]): boolean {
  const { dataset, columns } = table;
  const field = dataset.schema.fields.find((_, i) => columns[i]!.column === column);
  return field?.empty === 'abstain' && !all.every((other) => haveEqualRecords(dataset, other.table!.dataset));
}

/**
 * Returns the files' own notices. If several files have one order, no row has moved, so those about groups
 * are left out.
 */
export function readersNotices(results: readonly TableReadResult[]): BankTables['notices'] {
  const isUnmoved = results.length > 1 && haveOneOrder(results);
  return results.flatMap(({ bank, file, table }) =>
    table!.noticeData
      .filter((notice) => !isUnmoved || !isAboutGroups(notice) || mayLabelsHaveMoved(notice, table!, results))
      .map((notice) => ({ bank, file, notice })),
  );
}

/**
 * Returns the notice that qualifies a tick, if the files differ in the order of their rows or in rows that
 * are left out.
 * @throws `INPUT_UNREADABLE` if such files look like reports with groups
 */
export function checkRowOrders(schema: Schema, results: readonly TableReadResult[]): BankTables['notices'] {
  const files = results.filter(({ table, dialect }) => table!.order !== null && !dialect.flatRows);
  if (haveOneOrder(files)) return [];

  // Under `abstain`, files with different keys get a tick too, and those never have one order.
  const [report] = schema.absence === 'vote' ? likelyReports(files) : [];
  if (report) {
    const { file, sign } = report;
    const dialectFile = dialectFileOf(file) ?? `${file}.dialect.json`;
    const fact = 'the files differ in the order of their rows, or in rows that are left out';
    throwInputError(
      file,
      `${fact}. This one looks like a report: ${noticeText(sign)}, the file ${dialectFile}`,
    );
  }
  return files.map(({ bank, file }) => ({ bank, file, notice: { kind: 'other-order' } }));
}

/**
 * Returns the files that look like reports with groups, each with its notice. Empty labels do not count if no
 * other file may have groups. They are then usually values that one bank lacks, which are reported as breaks.
 */
export function likelyReports(files: readonly TableReadResult[]): { file: string; sign: Notice }[] {
  const mayGapsAgree = files.filter(({ table }) => table!.mayHaveGroups).length > 1;
  return files.flatMap(({ file, table }) => {
    const sign = table!.noticeData.find(isAboutGroups);
    return sign && (sign.kind === 'group-headings' || mayGapsAgree) ? [{ file, sign }] : [];
  });
}
