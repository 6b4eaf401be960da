import type { Schema } from '../../../data/schema/schema.js';
import { type Dialect, PLAIN_DIALECT } from '../../dialects/dialect.js';
import { decodeTable } from '../../encodings/decode-text.js';
import { csvTable } from '../../table/csv-table.js';
import { tableError } from '../../table/table-error.js';
import { type ReadTable, TableLoader } from '../../table/table-loader.js';

export type { ReadTable };

/** The maximum size in bytes of a table file that is read whole. */
export const MAX_TABLE_BYTES = 268_435_456;

/** The options of {@link readCsv}. */
export interface ReadCsvOptions {
  /** The name of the file in errors and notices. */
  readonly file: string;
  /** Whether to skip and list bad rows instead of failing at the first one; false by default. */
  readonly skipBadRows?: boolean;
  /** The dialect of the file; {@link PLAIN_DIALECT} by default. */
  readonly dialect?: Dialect;
}

/**
 * Reads the bytes of a CSV file with a header into a dataset.
 *
 * Columns that match no field are ignored. An optional field without a column is null in every record. Rows
 * that contain only empty cells or ruled lines are skipped, and an exact repeat of a row counts once. Each of
 * these cases produces a notice.
 *
 * A row is bad if its width differs from the header's, a cell is invalid, the record is too long, or another
 * row with the same key differs or is bad. None of the conflicting rows for a key is kept, because the reader
 * cannot know which is right.
 *
 * @throws {@link TableError} `CSV_EMPTY`, `CSV_TOO_LARGE`, `CSV_NOT_A_TABLE`, `CSV_ENCODING`,
 * `CSV_MALFORMED`, `CSV_COLUMN_MISSING`, `CSV_COLUMN_AMBIGUOUS` or `CSV_TOO_MANY_BAD_ROWS`; `CSV_ROW_INVALID`
 * unless `skipBadRows` is set; `DialectError` if the dialect names an unknown field
 */
export function readCsv(schema: Schema, bytes: Uint8Array, options: ReadCsvOptions): ReadTable {
  const { file, skipBadRows = false, dialect = PLAIN_DIALECT } = options;
  if (bytes.length > MAX_TABLE_BYTES)
    tableError({ code: 'CSV_TOO_LARGE', file, line: null, what: 'file', limit: MAX_TABLE_BYTES });
  const text = decodeTable(file, bytes, dialect.encoding);
  const { rows, ...head } = csvTable(file, text, dialect, schema);
  const table = new TableLoader(schema, head, dialect, skipBadRows);
  table.add(rows);
  return table.end();
}
