import { isConcordatError } from '../../crypto/encoding/error.js';
import { DELIMITERS, type Dialect, defineDialect } from '../dialects/dialect.js';
import { decodeTable } from '../encodings/decode-text.js';
import { type CsvRow, parseCsv } from '../readers/csv/parser.js';
import type { SourceRow } from '../table/source-row.js';
import { tableError } from '../table/table-error.js';

/** The first rows of a bank's table. */
export interface TableSample {
  readonly bank: string;
  readonly columns: readonly string[];
  /** The columns that were not read, because their types (such as floating point) have no exact values. */
  readonly inexact?: readonly string[];
  readonly rows: readonly SourceRow[];
  /** Whether the sample is the whole table. */
  readonly isComplete: boolean;
  /** The dialect as JSON: the declared settings, and those that were assumed in order to read the rows. */
  readonly dialect: Readonly<Record<string, unknown>>;
  /** Questions about those assumptions. */
  readonly questions: readonly string[];
}

/** The number of rows on which each candidate delimiter is tested. */
const DELIMITER_TEST_ROWS = 50;

/**
 * Samples at most `limit` rows of a CSV file, and guesses its encoding and delimiter unless they are
 * declared.
 * @param declared the declared dialect as JSON, which is not questioned
 * @throws `TableError`, `CsvSyntaxError`, `DialectError`
 */
export function csvSample(
  { bank, file }: { readonly bank: string; readonly file: string },
  bytes: Uint8Array,
  declared: TableSample['dialect'],
  limit: number,
): TableSample {
  const given = defineDialect(declared);
  const dialect = { ...declared };
  const questions: string[] = [];
  const { text, more, notices } = decodeTable(file, bytes, given.encoding);
  if (notices.length > 0) {
    dialect.encoding = 'windows-1252';
    questions.push('The file is not UTF-8. Is its "encoding" windows-1252, as proposed?');
  }
  const fitting =
    'delimiter' in declared ? [] : DELIMITERS.filter((delimiter) => isTable(text, { ...given, delimiter }));
  if (fitting.some((delimiter) => delimiter !== ',')) {
    dialect.delimiter = fitting[0];
    questions.push(
      `Rows have as many cells as the header with ${fitting.map((each) => JSON.stringify(each)).join(' and with ')}. Is the "delimiter" ${JSON.stringify(fitting[0])}, as proposed?`,
    );
  }
  let { columns } = given;
  const rows: CsvRow[] = [];
  for (const row of parseCsv(text, defineDialect(dialect), given.skipLines, more)) {
    if (columns === null) columns = row.cells;
    else if (rows.push(row) > limit + given.footerRows) break;
  }
  if (columns === null) return tableError({ code: 'CSV_EMPTY', file });
  const count = Math.max(0, rows.length - given.footerRows);
  return {
    bank,
    columns,
    rows: rows.slice(0, Math.min(count, limit)),
    isComplete: count <= limit,
    dialect,
    questions,
  };
}

/** Returns whether the first row has several cells and most of the leading rows have the same number. */
function isTable(text: string, dialect: Dialect): boolean {
  const widths: number[] = [];
  try {
    for (const { cells } of parseCsv(text, dialect, dialect.skipLines))
      if (widths.push(cells.length) === DELIMITER_TEST_ROWS) break;
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return false;
  }
  return widths[0]! > 1 && 2 * widths.filter((width) => width === widths[0]).length > widths.length;
}
