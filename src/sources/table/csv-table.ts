import { ConcordatError } from '../../crypto/encoding/error.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Dialect } from '../dialects/dialect.js';
import { redactNotice, type TableText } from '../encodings/decode-text.js';
import { malformedHint, missingHint } from '../readers/csv/header-hint.js';
import { type CsvRow, type CsvSyntaxError, parseCsv } from '../readers/csv/parser.js';
import type { TableInfo } from './source-row.js';
import { tableError } from './table-error.js';
import type { ChunkedText } from './text-pieces.js';

/**
 * Reads the header of a CSV text, and returns it with a lazy iterator over the rows.
 * @param schema lets errors suggest dialect settings
 * @throws {@link TableError}
 */
export function csvTable(
  file: string,
  source: TableText,
  dialect: Dialect,
  schema?: Schema,
): TableInfo & { readonly rows: Generator<CsvRow> } {
  const { text } = source;
  // Without a schema, any text may be sensitive.
  const notices = schema && !hasSensitive(schema) ? source.notices : source.notices.map(redactNotice);
  // Include the encoding notices in hints, because column names that were read in the wrong encoding do not
  // match.
  const hinted = (hint: typeof missingHint) => (): string | null =>
    [schema && hint(schema, text, dialect), ...notices].filter(Boolean).join('; ') || null;
  const all = rowsOf(file, source, dialect, hinted(malformedHint));
  const footer: CsvRow[] = [];
  const rows =
    dialect.footerRows === 0 ? all : withoutFooter(all, dialect.footerRows, dialect.columns === null, footer);
  return {
    name: file,
    header: headerRow(rows, file, dialect),
    notices,
    footer,
    hint: hinted(missingHint),
    rows,
  };
}

/** Returns the declared column names, or else consumes the first row. */
function headerRow(rows: Generator<CsvRow>, file: string, { columns, skipLines }: Dialect): CsvRow {
  if (columns !== null) return { line: skipLines + 1, cells: columns };
  const first = rows.next();
  return first.done ? tableError({ code: 'CSV_EMPTY', file }) : first.value;
}

/** Parses the rows, and adds the file name and a hint to syntax errors. */
function* rowsOf(
  file: string,
  { text, more }: ChunkedText,
  dialect: Dialect,
  hinted: () => string | null,
): Generator<CsvRow> {
  try {
    yield* parseCsv(text, dialect, dialect.skipLines, more);
  } catch (error) {
    if (!(error instanceof ConcordatError) || !error.code.startsWith('CSV_')) throw error;
    const detail = error.detail as CsvSyntaxError;
    if (detail.code !== 'CSV_MALFORMED') tableError({ file, ...detail }, { cause: error });
    const hint = hinted();
    const reason = hint === null ? detail.reason : `${detail.reason}; ${hint}`;
    tableError({ file, ...detail, reason }, { cause: error });
  }
}

/** Yields all rows except the last `count`, which remain in `waiting`. The header is never held back. */
function* withoutFooter(
  rows: Generator<CsvRow>,
  count: number,
  hasHeader: boolean,
  waiting: CsvRow[],
): Generator<CsvRow> {
  let isHeader = hasHeader;
  for (const row of rows) {
    if (isHeader) {
      isHeader = false;
      yield row;
      continue;
    }
    waiting.push(row);
    if (waiting.length > count) yield waiting.shift()!;
  }
}
