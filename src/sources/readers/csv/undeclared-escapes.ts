/**
 * Databases write delimited text with backslash escapes, which also parses without them but gives other
 * values.
 */

import type { CsvRow } from '../../dialects/csv-parser.js';
import { throwTableError } from '../../table-error.js';

const TEXT_FORMAT =
  'the text format of PostgreSQL, MariaDB, MySQL or ClickHouse needs "quote": null, "escape": "\\\\" and "nulls": ["\\\\N"]';
const QUOTED_FORMAT =
  'a file with quotes from MariaDB or MySQL needs "escape": "\\\\" and "nulls": ["\\\\N"]';

/** Returns the end of a hint for a text without a header, which a database may have written. */
export function escapeHint(text: string, delimiter: string): string {
  const hasEscapes = /\\[\\N]/.test(text);
  if (hasEscapes && /^[^\n]*"/.test(text)) return `; ${QUOTED_FORMAT}`;
  return delimiter === '\t' || hasEscapes ? `; ${TEXT_FORMAT}` : '';
}

/**
 * Yields the rows of a file whose tabs were not declared.
 * @throws `CSV_MALFORMED` at a row that the text format of databases would read differently
 */
export function* withoutEscapes(file: string, rows: Iterable<CsvRow>): Generator<CsvRow> {
  for (const row of rows) {
    if (row.keepsEscapes || row.cells.includes('\\N')) {
      const reason = `its backslashes may be escapes: declare "delimiter": "\\t" in a dialect to read them as they stand, whereas ${TEXT_FORMAT} too`;
      throwTableError({ code: 'CSV_MALFORMED', file, line: row.line, reason });
    }
    yield row;
  }
}
