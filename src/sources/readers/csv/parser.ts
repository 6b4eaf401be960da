import { ConcordatError } from '../../../crypto/encoding/error.js';

/** Why text is not CSV. Lines count from 1, as an editor does. */
export type CsvSyntaxError =
  | { readonly code: 'CSV_MALFORMED'; readonly line: number; readonly reason: string }
  | {
      readonly code: 'CSV_TOO_LARGE';
      readonly line: number;
      readonly what: 'row' | 'cell';
      readonly limit: number;
    };

/** One record of a CSV text. */
export interface CsvRow {
  /** The physical line on which the row starts; a quoted cell may hold more lines. */
  readonly line: number;
  readonly cells: readonly string[];
}

/** Most UTF-16 units of a cell. */
export const MAX_CELL_LENGTH = 1_048_576;
/** Most cells of a row. */
export const MAX_CELLS = 4096;

/**
 * What separates cells, what encloses one that holds such a mark, and within it comes before a character that stands for itself;
 * null for nothing. One UTF-16 unit each.
 */
export interface CsvSyntax {
  readonly delimiter: string;
  readonly quote: string | null;
  readonly escape?: string | null;
}

const RFC_4180: CsvSyntax = { delimiter: ',', quote: '"' };

const LF = 0x0a;
const CR = 0x0d;

/**
 * The rows of a CSV text (RFC 4180), one by one.
 *
 * Lines may end in CRLF, LF or CR; the last need not end. A quoted cell may hold commas, line ends and doubled quotes.
 * A quote inside a cell that does not begin with one stands for itself, as spreadsheets read it. Lines with nothing on
 * them are skipped. Nothing is trimmed.
 *
 * @param firstChunk the text, or as much of it as ends with a line
 * @param syntax others than the comma and the double quote
 * @param skip physical lines before the first row, which are not read
 * @param more gives the next piece of the text, which ends with a line too, and null after the last
 * @throws {@link CsvSyntaxError}, when the fault is reached: a quoted cell that does not end, or goes on after its
 * closing quote; a cell over {@link MAX_CELL_LENGTH} units or a row over {@link MAX_CELLS} cells.
 */
export function* parseCsv(
  firstChunk: string,
  syntax: CsvSyntax = RFC_4180,
  skip = 0,
  more: () => string | null = () => null,
): Generator<CsvRow> {
  const delimiter = syntax.delimiter.charCodeAt(0);
  // A unit that no text has at this place: NaN, which equals nothing.
  const quote = syntax.quote === null ? Number.NaN : syntax.quote.charCodeAt(0);
  const escapes = syntax.escape ? syntax.escape.charCodeAt(0) : Number.NaN;
  let text = firstChunk;
  let at = 0;
  let line = 1;

  /** Whether there is more to read: between rows nothing before it is needed any more. */
  const hasMore = (): boolean => {
    for (; at >= text.length; at = 0) {
      const next = more();
      if (next === null) return false;
      text = next;
    }
    return true;
  };

  /** Steps over one line end, which there is. */
  const endLine = (): void => {
    at += text.charCodeAt(at) === CR && text.charCodeAt(at + 1) === LF ? 2 : 1;
    line++;
  };

  const quotedCell = (): string => {
    const opened = line;
    let cell = '';
    for (let from = ++at; ; ) {
      if (at >= text.length) {
        cell += text.slice(from);
        text = more() ?? malformed(opened, 'a quoted cell opens here and does not end');
        from = at = 0;
      }
      if (at - from + cell.length > MAX_CELL_LENGTH) tooLarge(opened, 'cell', MAX_CELL_LENGTH);
      const unit = text.charCodeAt(at);
      if (unit === LF || unit === CR) {
        endLine();
        continue;
      }
      if (unit === escapes && at + 1 < text.length) {
        cell += text.slice(from, at);
        from = ++at;
        // A line end that is escaped is still one to count.
        if (text.charCodeAt(at) !== LF && text.charCodeAt(at) !== CR) at++;
        continue;
      }
      if (unit === quote) {
        cell += text.slice(from, at);
        if (text.charCodeAt(at + 1) !== quote) break;
        from = ++at;
      }
      at++;
    }
    const after = text.charCodeAt(++at);
    if (at < text.length && after !== delimiter && after !== LF && after !== CR)
      malformed(line, 'a quoted cell goes on after its closing quote; a quote within one is written twice');
    return cell;
  };

  const plainCell = (): string => {
    const from = at;
    at = endOfCell(text, from, delimiter);
    if (at - from > MAX_CELL_LENGTH) tooLarge(line, 'cell', MAX_CELL_LENGTH);
    return text.slice(from, at);
  };

  while (line <= skip && hasMore()) {
    const unit = text.charCodeAt(at);
    if (unit === LF || unit === CR) endLine();
    else at++;
  }
  while (hasMore()) {
    const blank = text.charCodeAt(at) === LF || text.charCodeAt(at) === CR;
    const row = { line, cells: [] as string[] };
    for (;;) {
      if (row.cells.length === MAX_CELLS) tooLarge(row.line, 'row', MAX_CELLS);
      row.cells.push(text.charCodeAt(at) === quote ? quotedCell() : plainCell());
      if (text.charCodeAt(at) !== delimiter) break;
      at++;
    }
    if (at < text.length) endLine();
    if (!blank) yield row;
  }
}

function endOfCell(text: string, from: number, delimiter: number): number {
  let at = from;
  for (const { length } = text; at < length; at++) {
    const unit = text.charCodeAt(at);
    if (unit === delimiter || unit === LF || unit === CR) break;
  }
  return at;
}

function malformed(line: number, reason: string): never {
  throw new ConcordatError<CsvSyntaxError>(
    { code: 'CSV_MALFORMED', line, reason },
    `line ${line}: ${reason}`,
  );
}

function tooLarge(line: number, what: 'row' | 'cell', limit: number): never {
  const detail = { code: 'CSV_TOO_LARGE', line, what, limit } as const;
  throw new ConcordatError<CsvSyntaxError>(detail, `line ${line}: the ${what} is larger than ${limit}`);
}
