import type { Schema } from '../../../data/schema/schema.js';
import { type Dialect, PLAIN_DIALECT } from '../../dialects/dialect.js';
import { decodeTable } from '../../encodings/decode-text.js';
import { csvTable } from '../../table/csv-table.js';
import { tableError } from '../../table/table-error.js';
import { type ReadTable, TableLoader } from '../../table/table-loader.js';

export type { ReadTable };

/** Most bytes of a table file. */
export const MAX_TABLE_BYTES = 268_435_456;

/** How {@link readCsv} reads. */
export interface ReadCsvOptions {
  /** What errors and notices call the file. */
  readonly file: string;
  /** Leave bad rows out and list them, rather than refuse the file at the first; false by default. */
  readonly skipBadRows?: boolean;
  /** How the file is written; {@link PLAIN_DIALECT} by default. */
  readonly dialect?: Dialect;
}

/**
 * A bank's records from the bytes of a CSV file with a header.
 *
 * Encoding and kind of the file are `decodeTable`'s, the syntax is `parseCsv`'s, the header's match `matchHeader`'s, a cell's
 * reading `readCell`'s. Columns of no field are ignored, with a notice; an optional field without a column is null in every
 * record, with a notice that names the column most like it. A row is bad when it has not as many cells as the header, when a
 * cell is no value of its field, when it is too long for a record, or when another row has its key: a row that repeats an
 * earlier one whole is left out with a notice; of rows that differ under one key none is kept, since a reader cannot know
 * which is right, and neither is one under whose key another row is bad. Rows of nothing but empty cells, or of lines drawn
 * with dashes, are passed over with a notice.
 *
 * @throws {@link TableError}: `CSV_EMPTY`, `CSV_TOO_LARGE`, `CSV_NOT_A_TABLE`, `CSV_ENCODING`, `CSV_MALFORMED`,
 * `CSV_COLUMN_MISSING`, `CSV_COLUMN_AMBIGUOUS`, `CSV_TOO_MANY_BAD_ROWS` always; `CSV_ROW_INVALID` unless
 * `skipBadRows`; `DialectError` when the dialect has steps for what is no field.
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
