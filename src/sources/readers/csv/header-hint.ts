import { columnKey } from '../../../data/schema/normalise.js';
import type { Schema } from '../../../data/schema/schema.js';
import { type CsvRow, parseCsv } from '../../dialects/csv-parser.js';
import { DELIMITERS, type Dialect, ESCAPED_TEXT_HINT } from '../../dialects/dialect.js';
import { fieldsByColumn } from '../../table/header.js';

/** The number of rows that are searched for a header. */
const SCANNED_LINES = 30;
/** The number of UTF-16 units that are examined, so that a hint costs much less than reading the file. */
const SCANNED_LENGTH = 65_536;

/**
 * Suggests why a file's first row is not the expected header: another delimiter, lines before the header, or
 * no header at all. Returns null if it finds no explanation. The suggestion is never applied automatically.
 */
export function missingHint(schema: Schema, text: string, dialect: Dialect): string | null {
  const start = text.slice(0, SCANNED_LENGTH);
  const header = likelyHeader(schema, start, dialect);
  return header === null ? noHeaderHint(schema, start, dialect) : header.hint;
}

/**
 * Finds the line and delimiter that match the most column names of the schema, or returns null if none
 * matches. The hint is null if the dialect already declares them.
 */
function likelyHeader(schema: Schema, start: string, dialect: Dialect): { hint: string | null } | null {
  const fieldOf = fieldsByColumn(schema);
  let best = { matched: 0, delimiter: '', line: 0 };
  for (const delimiter of [dialect.delimiter, ...DELIMITERS]) {
    for (const { cells, line } of firstRows(start, delimiter, dialect)) {
      const matched = cells.filter((cell) => fieldOf.has(columnKey(cell))).length;
      if (matched > best.matched) best = { matched, delimiter, line };
    }
  }
  if (best.matched === 0) return null;
  const declare = [
    ...(best.delimiter === dialect.delimiter ? [] : [`"delimiter": ${JSON.stringify(best.delimiter)}`]),
    ...(best.line === dialect.skipLines + 1 ? [] : [`"skipLines": ${best.line - 1}`]),
  ].join(' and ');
  if (!declare) return { hint: null };
  const escapes = escapeHint(best.delimiter, start, dialect);
  const loss = best.line > dialect.skipLines + 1 ? '; the lines above it are then not compared' : '';
  return {
    hint: `line ${best.line} looks like the header: declare ${declare} in a dialect${escapes}${loss}`,
  };
}

/**
 * Returns a hint for a file in which no header was found: it may start with records, or have no known
 * delimiter.
 */
function noHeaderHint(schema: Schema, start: string, dialect: Dialect): string | null {
  const needed = schema.fields.filter(({ optional }) => !optional).length;
  const widest = [dialect.delimiter, ...DELIMITERS]
    .map((delimiter) => ({ delimiter, cells: firstRows(start, delimiter, dialect)[0]?.cells ?? [] }))
    .reduce((best, each) => (each.cells.length > best.cells.length ? each : best));
  if (needed > 1 && widest.cells.length === 1) {
    return DELIMITERS.some((delimiter) => widest.cells[0]!.includes(delimiter))
      ? 'its first line is one cell in quotes: export it again without quotes around whole lines'
      : 'its first line has no delimiter that is known: for columns of fixed width, declare "fixedWidth" in a dialect';
  }
  // A row that contains a number is probably a record rather than a header.
  if (!widest.cells.some((cell) => /^[-+(]?[0-9][-0-9.,:/ ]*\)?$/.test(cell.trim()))) return null;
  const delimiter =
    widest.delimiter === dialect.delimiter ? '' : ` and "delimiter": ${JSON.stringify(widest.delimiter)}`;
  return [
    'its first line looks like a record:',
    `where a file has no header, declare its "columns"${delimiter} in a dialect${escapeHint(widest.delimiter, start, dialect)}`,
  ].join(' ');
}

/** Returns the end of a hint for a file that may have undeclared escapes, or else an empty text. */
function escapeHint(delimiter: string, start: string, dialect: Dialect): string {
  if (dialect.escape !== null) return '';
  const hasEscapes = /\\[\\N]/.test(start);
  if (hasEscapes && /^[^\n]*"/.test(start)) {
    return '; a file with quotes from MariaDB or MySQL also needs "escape": "\\\\" and "nulls": ["\\\\N"]';
  }
  return delimiter === '\t' || hasEscapes ? `; ${ESCAPED_TEXT_HINT}` : '';
}

/** Suggests dialect settings for a text with a quoting error, or returns null. */
export function malformedHint(schema: Schema, text: string, dialect: Dialect): string | null {
  const start = text.slice(0, SCANNED_LENGTH);
  const hint = likelyHeader(schema, start, dialect)?.hint;
  if (hint) return hint;
  const mark = /^[^\n]*"([;\t|~^])"/.exec(start)?.[1];
  if (mark !== undefined && mark !== dialect.delimiter) {
    return `another delimiter appears between quotes: declare "delimiter": ${JSON.stringify(mark)} in a dialect`;
  }
  const { quote } = dialect;
  return quote !== null && dialect.escape === null && text.includes(`\\${quote}`)
    ? 'quotes after a backslash are read with "escape": "\\\\" in a dialect'
    : null;
}

/** Returns the leading rows of a text under a delimiter, as far as they are valid CSV. */
export function firstRows(text: string, delimiter: string, dialect: Dialect, skip = 0): CsvRow[] {
  const rows: CsvRow[] = [];
  try {
    for (const row of parseCsv(text, { ...dialect, delimiter }, skip)) {
      if (rows.push(row) === SCANNED_LINES) break;
    }
  } catch {
    // The text is truncated within a cell, or is not CSV with this delimiter. Use the rows read so far.
  }
  return rows;
}
