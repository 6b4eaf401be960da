/**
 * Finds the header among the first rows of a text file or a sheet. The same rules serve `--key`, inference
 * and a written schema, which differ only in the names that they expect.
 */

import { groupBy } from '../../data/maps.js';
import { columnKey } from '../../data/schema/normalise.js';
import { hasSensitive, REDACTED } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Dialect } from '../dialects/dialect.js';
import type { Notice } from '../notice.js';
import type { SourceRow } from '../source-row.js';
import { throwTableError } from '../table-error.js';
import { isFillerRow } from './filler-row.js';

/** The number of rows among which the header is sought. */
export const SCANNED_ROWS = 100;
/** The length above which a cell is taken for no name, and to which quoted titles are shortened. */
const MAX_TEXT_LENGTH = 300;

/** The facts about a table's header that are known before the table is read. */
export interface ExpectedHeader {
  /** For each expected column, the {@link columnKey} of each name that it may have. */
  readonly columns: readonly (readonly string[])[];
  /** Whether a notice may quote the lines above the header. Without a schema, any text may be sensitive. */
  readonly mayQuote: boolean;
}

/** Returns what a schema, or else a list of names, says about a header. */
export function expectedHeader(
  { constants }: Dialect,
  schema: Schema | undefined,
  names: readonly string[] = [],
): ExpectedHeader {
  if (!schema) return { columns: names.map((name) => [columnKey(name)]), mayQuote: false };
  const written = schema.fields.filter(
    ({ name, occurrence }) => !occurrence && !Object.hasOwn(constants, name),
  );
  return { columns: written.map(({ columns }) => columns.map(columnKey)), mayQuote: !hasSensitive(schema) };
}

/** Returns the number of expected columns that a row names. */
export function countNamed({ cells }: SourceRow, { columns }: ExpectedHeader): number {
  const keys = new Set(cells.filter(({ length }) => length <= MAX_TEXT_LENGTH).map(columnKey));
  return columns.filter((names) => names.some((name) => keys.has(name))).length;
}

const filledCells = ({ cells }: SourceRow): string[] => cells.filter((cell) => cell.trim() !== '');
const countFilled = (row: SourceRow): number => filledCells(row).length;

/** Returns the number of a row's cells that are expected names. */
const countNames = (row: SourceRow, expected: ExpectedHeader): number =>
  filledCells(row).filter((cell) => countNamed({ ...row, cells: [cell] }, expected) > 0).length;

/** Returns whether a row has a number or a day, as most records have and few headers. */
export const hasNumber = ({ cells }: SourceRow): boolean =>
  cells.some((cell) => /^[-+(]?[0-9][-0-9.,:/ ]*\)?$/.test(cell.trim()));

/**
 * Returns how well a row suits as the header, or 0 if it has no expected name. The number of such names
 * counts most. Among equals, a title such as `Account` or `Account,Main` gives way to a row of more names.
 */
export function rankByNames(row: SourceRow, expected: ExpectedHeader): number {
  const named = countNamed(row, expected);
  if (named === 0 || hasNumber(row)) return 3 * named;
  const filled = countFilled(row);
  return 3 * named + Number(filled > 1) + Number(filled > 2 || countNames(row, expected) > 1);
}

/** Returns whether no later row could suit better as the header. */
export const isEvidentHeader = (row: SourceRow, expected: ExpectedHeader): boolean =>
  rankByNames(row, expected) === 3 * expected.columns.length + 2;

/** Returns the first row with the most expected names or, if no row has any, the header by its shape. */
export function findHeader<Row extends SourceRow>(
  rows: readonly Row[],
  expected: ExpectedHeader,
): Row | undefined {
  const ranks = rows.map((row) => rankByNames(row, expected));
  const best = Math.max(0, ...ranks);
  if (best > 0) return rows[ranks.indexOf(best)];
  return headerByShape(rows.filter((row) => !isFillerRow(row))) ?? rows[0];
}

/** Returns the first row that has as many filled cells as the records, unless that is a record itself. */
function headerByShape<Row extends SourceRow>(rows: readonly Row[]): Row | undefined {
  const sizeOf = (alike: readonly Row[]): number => alike.length * alike[0]!.cells.length;
  const byWidth = [...groupBy(rows, ({ cells }) => cells.length).values()];
  const [table] = byWidth.sort((a, b) => sizeOf(b) - sizeOf(a));
  if (!table) return undefined;

  const most = Math.max(...table.map(countFilled));
  const index = rows.findIndex((row) => countFilled(row) >= most);
  const full = rows[index]!;
  const below = rows.slice(index + 1);
  if (!hasNumber(full) && 2 * below.filter(hasNumber).length > below.length) return full;

  // A header may leave some columns without a name, as a data frame leaves its index.
  const namesMost = (row: Row): boolean => 2 * (countFilled(row) + Number(row.cells[0] === '')) > most;
  const partial = rows.slice(0, index).find((row) => table.includes(row) && namesMost(row));
  if (partial || !hasNumber(full)) return partial ?? full;

  // Either the names are numbers, such as years, or the header is too short. Only a clear title is passed
  // over.
  const [top, next] = rows as [Row, Row?];
  const standsApart = top.cells.length === 1 || next?.line !== top.line + 1;
  return countFilled(top) === 1 && most > 2 && standsApart ? full : top;
}

/**
 * Returns a notice about the rows above the header, if any of them has content.
 * @throws `CSV_MALFORMED` if one might be a record, or the header of an earlier part of the table
 */
export function titleNotices(
  file: string,
  rows: readonly SourceRow[],
  header: SourceRow,
  expected: ExpectedHeader,
): Notice[] {
  const filled = rows.filter((row) => !isFillerRow(row));
  const titles = filled.filter(({ line }) => line < header.line);
  if (titles.length === 0) return [];

  const sizes = filled.filter(({ line }) => line >= header.line).map(countFilled);
  const median = sizes.sort((a, b) => a - b)[(sizes.length - 1) >> 1]!;
  const rival = titles.find((row) => 2 * countNames(row, expected) > Math.max(2, countFilled(header)));
  const record = titles.find((row) => countFilled(row) >= median) ?? rival;
  if (record) {
    const sign = record === rival ? 'has most of the expected names too' : 'has as many cells as a record';
    const reason = [
      `line ${record.line} ${sign}, but stands above the header in line ${header.line}.`,
      `If no line above the header is a record, declare "skipLines": ${header.line - 1} in a dialect.`,
      'Those lines are then not compared',
    ].join(' ');
    throwTableError({ code: 'CSV_MALFORMED', file, line: record.line, reason });
  }

  const text = titles.map((row) => filledCells(row).join(' ').trim()).join(' / ');
  const shortened = text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text;
  const cell = expected.mayQuote ? shortened : REDACTED;
  return [{ kind: 'titles', line: titles[0]!.line, count: titles.length, cell }];
}
