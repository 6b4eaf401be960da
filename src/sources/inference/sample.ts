import { isConcordatError } from '../../crypto/encoding/error.js';
import { type CsvRow, parseCsv } from '../dialects/csv-parser.js';
import { DELIMITERS, type Dialect, defineDialect } from '../dialects/dialect.js';
import { decodeTable } from '../encodings/decode-text.js';
import { tableError } from '../table-error.js';
import type { SampledRows } from './column.js';
import { Sampler } from './sampler.js';

/** The first rows of a bank's table, and the outliers among the others (see {@link Sampler}). */
export interface TableSample extends SampledRows {
  readonly bank: string;
  /** The columns that were not read, because their types (such as floating point) have no exact values. */
  readonly inexact?: readonly string[];
  /** Whether the sample is the whole table. */
  readonly isComplete: boolean;
  /** Questions about the assumptions in `dialect`. */
  readonly questions: readonly string[];
}

/** The number of rows on which each candidate delimiter is tested. */
const DELIMITER_TEST_ROWS = 50;

/**
 * Samples the first `limit` rows and the outliers of a CSV file, and guesses its encoding and delimiter unless they are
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
  const rows = parseCsv(text, defineDialect(dialect), given.skipLines, more);
  const columns = given.columns ?? (rows.next().value as CsvRow | undefined)?.cells;
  if (columns === undefined) return tableError({ code: 'CSV_EMPTY', file });
  const sampler = new Sampler({ columns, dialect }, limit);
  // A row is held back until it is known not to belong to the footer.
  const held: CsvRow[] = [];
  for (const row of rows) if (held.push(row) > given.footerRows) sampler.add(held.shift()!);
  return { bank, columns, ...sampler.end(), dialect, questions };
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
