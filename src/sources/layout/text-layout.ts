/**
 * Deduces the layout of a delimited text: its delimiter, the lines above its header, and whether a space
 * follows each delimiter. A declared setting always wins. Otherwise a reading is taken only if no other fits
 * as well.
 */

import { unlessRefused } from '../../errors/error.js';
import { type CsvRow, parseCsv } from '../dialects/csv-parser.js';
import { DELIMITERS, type Dialect } from '../dialects/dialect.js';
import type { Notice } from '../notice.js';
import { throwTableError } from '../table-error.js';
import { isFillerRow } from './filler-row.js';
import {
  type ExpectedHeader,
  findHeader,
  isEvidentHeader,
  rankByNames,
  SCANNED_ROWS,
  titleNotices,
} from './header-row.js';

/** The number of UTF-16 units that are examined, so that the layout costs much less than the file. */
const SCANNED_LENGTH = 65_536;
/** The first line by which a file tells a spreadsheet its delimiter. */
const SEPARATOR_LINE = /^"?sep=(.)"?\s*$/i;
/** Matches a line of empty cells, under any delimiter, once the pairs of quotes are removed. */
const EMPTY_ROW = new RegExp(`^[\\s${DELIMITERS.join('')}]*$`);

/** The way in which a text is divided into a header and rows. */
export interface TextLayout {
  readonly delimiter: string;
  readonly skipLines: number;
  /** Whether a space after a delimiter is no part of the next cell. */
  readonly isSpaced: boolean;
  /** The notice about the lines above the header, if there are any. */
  readonly notices: readonly Notice[];
}

type ScannedRow = CsvRow & Pick<TextLayout, 'isSpaced'>;

/** The first rows of a text under one delimiter. */
interface Reading {
  readonly delimiter: string;
  readonly rows: readonly ScannedRow[];
  /** The header or, if the dialect names the columns, the first record. */
  readonly first: ScannedRow;
}

/**
 * Returns the layout of a text. If nothing fits, it returns the likeliest one, whose header is then refused
 * with the names that it lacks.
 * @throws `CSV_MALFORMED` if two delimiters fit equally well, or a line above the header might be a record
 */
export function layoutOf(file: string, text: string, dialect: Dialect, expected: ExpectedHeader): TextLayout {
  const isHeaderPlaced = dialect.skipLines !== null || dialect.columns !== null;
  const lines = text.slice(0, SCANNED_LENGTH).split(/\r\n?|\n/);
  const announced = DELIMITERS.find((each) => each === SEPARATOR_LINE.exec(lines[0]!)?.[1]);
  const skipLines = dialect.skipLines ?? (announced ? 1 : 0);
  const given = dialect.delimiter ?? announced;
  const delimiters = given ? [given] : DELIMITERS;
  const plain = { delimiter: delimiters[0]!, skipLines, isSpaced: false, notices: [] };

  const [top] = scanRows(lines, skipLines, plain.delimiter, dialect, 1);
  if (!top) return plain;
  const isEvident = dialect.columns
    ? top.cells.length === dialect.columns.length
    : isEvidentHeader(top, expected);
  if (isEvident) return { ...plain, isSpaced: top.isSpaced };

  const readings = delimiters.map((delimiter): Reading => {
    const rows = scanRows(lines, skipLines, delimiter, dialect, SCANNED_ROWS);
    return { delimiter, rows, first: isHeaderPlaced ? rows[0]! : findHeader(rows, expected)! };
  });
  const { delimiter, rows, first } = bestReading(file, readings, dialect, expected);
  return {
    delimiter,
    skipLines: first === rows[0] ? skipLines : first.line - 1,
    isSpaced: first.isSpaced,
    notices: titleNotices(file, rows, first, expected),
  };
}

/** Returns a header without the empty names at its end for which none of the first records has a cell. */
export function trimHeader(header: CsvRow, text: string, delimiter: string, dialect: Dialect): CsvRow {
  const named = header.cells.findLastIndex((name) => name.trim() !== '') + 1;
  if (named === header.cells.length) return header;
  const lines = text.slice(0, SCANNED_LENGTH).split(/\r\n?|\n/);
  const [, ...rows] = scanRows(lines, header.line - 1, delimiter, dialect, SCANNED_ROWS);
  const width = Math.max(...rows.filter((row) => !isFillerRow(row)).map(({ cells }) => cells.length));
  return width < named ? header : { ...header, cells: header.cells.slice(0, width) };
}

/** Returns the reading whose header has the most expected names or, without any, whose rows are most even. */
function bestReading(
  file: string,
  readings: readonly Reading[],
  { columns }: Dialect,
  expected: ExpectedHeader,
): Reading {
  const byNames = readings.map(({ first }) => (columns ? 0 : rankByNames(first, expected)));
  const hasNames = byNames.some((rank) => rank > 0);
  const ranks = hasNames ? byNames : readings.map((reading) => countEvenRows(reading, columns?.length));
  const best = Math.max(...ranks);
  const fitting = readings.filter((_, i) => ranks[i] === best);
  if (hasNames) fitting.sort((a, b) => a.first.line - b.first.line);

  const chosen = fitting[0]!;
  if (best === 0) return chosen;
  const rivals = fitting.filter(({ first }) => !hasNames || first.line === chosen.first.line);
  // A header of one column is the same under every delimiter.
  if (rivals.length === 1 || rivals.every(({ first }) => first.cells.length === 1)) return chosen;
  const names = rivals.map(({ delimiter }) => JSON.stringify(delimiter));
  const reason = `the delimiters ${names.join(' and ')} fit equally well: declare the right one as "delimiter" in a dialect`;
  return throwTableError({ code: 'CSV_MALFORMED', file, line: chosen.first.line, reason });
}

/** Returns the number of rows from the first on that have a width of several cells, or 0 unless most have. */
function countEvenRows({ rows, first }: Reading, width = first.cells.length): number {
  const table = rows.filter((row) => row.line >= first.line && !isFillerRow(row));
  const even = table.filter(({ cells }) => cells.length === width).length;
  const isLastLineOnly = table.length === 1 && first !== rows[0];
  return width > 1 && 2 * even > table.length && !isLastLineOnly ? even : 0;
}

/**
 * Returns up to `limit` rows, of which only the first may be empty. A title need not be valid CSV, so such a
 * line is only split at its delimiters.
 */
export function scanRows(
  lines: readonly string[],
  skipLines: number,
  delimiter: string,
  dialect: Dialect,
  limit: number,
): ScannedRow[] {
  const rows: ScannedRow[] = [];
  for (let at = skipLines; at < lines.length && rows.length < limit; at++) {
    const text = lines[at]!;
    if (text === '' || (rows.length > 0 && EMPTY_ROW.test(text.replaceAll('""', '')))) continue;
    const isSpaced = dialect.columns === null && hasSpacedDelimiters(text, delimiter, dialect);
    let last = at;
    const more = (): string | null => (++last < lines.length ? `${lines[last]}\n` : null);
    const parser = parseCsv(`${text}\n`, { ...dialect, delimiter, isSpaced }, 0, more);
    const row: CsvRow | null = unlessRefused(() => parser.next().value);
    rows.push({ line: at + 1, cells: row?.cells ?? text.split(delimiter), isSpaced });
    if (row) at = last;
  }
  return rows;
}

/** Returns whether a space follows every delimiter outside quotes, apart from one that ends the line. */
function hasSpacedDelimiters(line: string, delimiter: string, { quote }: Dialect): boolean {
  const unquoted = quote === null ? line : line.replace(new RegExp(`${quote}[^${quote}]*${quote}`, 'g'), 'x');
  const [, ...rest] = unquoted.split(delimiter);
  if (rest.at(-1) === '') rest.pop();
  return rest.length > 0 && rest.every((cell) => cell.startsWith(' '));
}
