import { ConcordatError } from '../../errors/error.js';

/** A CSV syntax error. Lines are numbered from 1. */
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
  /** The physical line on which the row starts. A quoted cell may span more lines. */
  readonly line: number;
  readonly cells: readonly string[];
  /**
   * Whether each cell was marked as a text, by quotes or by escapes. It may be absent without
   * {@link CsvSyntax.listsQuoted}.
   */
  readonly quoted?: readonly boolean[];
  /** Set if a quoted cell has a line end. */
  spansLines?: boolean;
  /**
   * With {@link CsvSyntax.marksEscapes}, set if a cell seems to have escapes that the syntax does not read.
   */
  keepsEscapes?: boolean;
}

/** The maximum length of a cell in UTF-16 units. */
export const MAX_CELL_LENGTH = 1_048_576;
/** The maximum number of cells in a row. */
export const MAX_CELLS = 4096;

/**
 * The special characters of a CSV file, each one UTF-16 unit: the cell delimiter, the quote, and the escape
 * character. Null disables the quote or the escape. If there is a quote, the escape applies only within
 * quotes.
 */
export interface CsvSyntax {
  readonly delimiter: string;
  readonly quote: string | null;
  readonly escape?: string | null;
  /** Whether one space after a delimiter is passed over. */
  readonly isSpaced?: boolean;
  /** Whether rows say which of their cells were in quotes. */
  readonly listsQuoted?: boolean;
  /** Whether rows say that they seem to have escapes which were not read. */
  readonly marksEscapes?: boolean;
}

const RFC_4180: CsvSyntax = { delimiter: ',', quote: '"' };

const TAB = 0x09;
const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;

/** The letters with which PostgreSQL and ClickHouse escape control characters. */
const ESCAPED_CONTROLS: Readonly<Record<string, string>> = {
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
/** The characters that stand for themselves after a backslash, besides the delimiter. */
const ESCAPED_LITERALS = '\\"\'\n\r';

/** Returns whether a syntax is the text format of databases, which has escapes instead of quotes. */
export const isEscapedText = (syntax: CsvSyntax): boolean => syntax.quote === null && Boolean(syntax.escape);

/**
 * Parses CSV text (RFC 4180) and yields its rows. It converts nothing, because two banks that guessed a
 * cell's type differently would see a difference that does not exist.
 *
 * Lines may end in CRLF, LF or CR, and the last line needs no ending. A quoted cell may contain delimiters,
 * line ends and doubled quotes. A quote inside an unquoted cell is an ordinary character, as in spreadsheets.
 * Empty lines are skipped, and so are spaces and tabs after a closing quote. Nothing else is trimmed.
 *
 * In the text format of databases, a CR without an LF belongs to its cell, because MariaDB does not escape
 * it. All rows must then end alike, or else a CR before an LF could be either part of a value or of the line
 * end.
 *
 * @param firstChunk the whole text, or a first part that ends at a line end
 * @param syntax the special characters; comma and double quote by default
 * @param skip the number of physical lines to skip before the first row
 * @param more returns the next chunk, which also ends at a line end, or null after the last
 * @throws {@link CsvSyntaxError} on reaching a quoted cell that is unterminated or continues after its
 * closing quote, an unknown escape, a cell over {@link MAX_CELL_LENGTH} units, or a row over
 * {@link MAX_CELLS} cells
 */
export function* parseCsv(
  firstChunk: string,
  syntax: CsvSyntax = RFC_4180,
  skip = 0,
  more: () => string | null = () => null,
): Generator<CsvRow> {
  const delimiter = syntax.delimiter.charCodeAt(0);
  // NaN equals nothing, so it disables a special character.
  const quote = syntax.quote === null ? Number.NaN : syntax.quote.charCodeAt(0);
  const escapes = syntax.escape ? syntax.escape.charCodeAt(0) : Number.NaN;
  const isEscaped = isEscapedText(syntax);
  const isSpaced = syntax.isSpaced === true;
  let firstLineEnd: string | undefined;
  let text = firstChunk;
  let at = 0;
  let line = 1;
  // One search of each chunk spares a file without backslashes a search of each cell.
  let hasBackslash = text.includes('\\');
  const nextChunk = (): string | null => {
    const next = more();
    hasBackslash ||= next?.includes('\\') === true;
    return next;
  };

  /**
   * Returns whether any input is left, and loads the next chunk if needed. It discards the old chunk, which
   * invalidates earlier offsets.
   */
  const hasMore = (): boolean => {
    for (; at >= text.length; at = 0) {
      const next = nextChunk();
      if (next === null) return false;
      text = next;
    }
    return true;
  };

  /** Advances past the line end at the current position. */
  const endLine = (): void => {
    at += text.charCodeAt(at) === CR && text.charCodeAt(at + 1) === LF ? 2 : 1;
    line++;
  };

  const quotedCell = (): string => {
    const opened = line;
    let cell = '';
    for (let from = ++at; ;) {
      if (at >= text.length) {
        cell += text.slice(from);
        text = nextChunk() ?? throwMalformed(opened, 'a quoted cell opens here and does not end');
        from = at = 0;
      }
      if (at - from + cell.length > MAX_CELL_LENGTH) throwTooLarge(opened, 'cell', MAX_CELL_LENGTH);
      const unit = text.charCodeAt(at);
      if (unit === LF || unit === CR) {
        endLine();
        continue;
      }
      if (unit === escapes && at + 1 < text.length) {
        cell += text.slice(from, at);
        from = ++at;
        // An escaped line end must still be counted, so leave it for the next iteration.
        if (text.charCodeAt(at) === LF || text.charCodeAt(at) === CR) continue;
        cell += unescaped(text[at]!, syntax, line);
        from = ++at;
        continue;
      }
      if (unit === quote) {
        cell += text.slice(from, at);
        if (text.charCodeAt(at + 1) !== quote) break;
        from = ++at;
      }
      at++;
    }
    let after = text.charCodeAt(++at);
    while (after !== delimiter && (after === SPACE || after === TAB)) after = text.charCodeAt(++at);
    if (at < text.length && after !== delimiter && after !== LF && after !== CR) {
      throwMalformed(
        line,
        'a quoted cell goes on after its closing quote; a quote within one is written twice',
      );
    }
    return cell;
  };

  const plainCell = (): string => {
    const from = at;
    at = endOfCell(text, from, delimiter);
    if (at - from > MAX_CELL_LENGTH) throwTooLarge(line, 'cell', MAX_CELL_LENGTH);
    return text.slice(from, at);
  };

  /** Returns a cell of the text format as it is written, with its escapes. */
  const escapedCell = (): string => {
    const opened = line;
    let cell = '';
    while (hasMore()) {
      const from = at;
      for (; at < text.length && text.charCodeAt(at) !== delimiter && !isLfOrCrlf(text, at); at++) {
        if (text.charCodeAt(at) === escapes && text.charCodeAt(++at) === LF) line++;
      }
      cell += text.slice(from, at);
      if (cell.length > MAX_CELL_LENGTH) throwTooLarge(opened, 'cell', MAX_CELL_LENGTH);
      if (at < text.length) break;
    }
    return cell;
  };

  const escapedRow = (): CsvRow => {
    const row = { line, cells: [] as string[], quoted: [] as boolean[] };
    for (; ; at++) {
      if (row.cells.length === MAX_CELLS) throwTooLarge(row.line, 'row', MAX_CELLS);
      const cell = escapedCell();
      // The mark of a null stays as it is, for the dialect's `nulls`.
      const hasEscapes = cell.includes('\\') && cell !== '\\N';
      row.quoted.push(hasEscapes);
      row.cells.push(
        hasEscapes ? cell.replace(/\\(.?)/gs, (_, next) => unescaped(next, syntax, row.line)) : cell,
      );
      if (text.charCodeAt(at) !== delimiter) break;
    }
    firstLineEnd ??= text[at];
    if (at < text.length && text[at] !== firstLineEnd) {
      throwMalformed(
        line,
        'some rows end in CRLF and others in LF, so a CR may be part of a value: export with quotes',
      );
    }
    return row;
  };

  while (line <= skip && hasMore()) {
    const unit = text.charCodeAt(at);
    if (unit === LF || unit === CR) endLine();
    else at++;
  }
  while (isEscaped && hasMore()) {
    if (isLfOrCrlf(text, at)) endLine();
    else yield escapedRow();
  }
  while (!isEscaped && hasMore()) {
    const blank = text.charCodeAt(at) === LF || text.charCodeAt(at) === CR;
    const cells: string[] = [];
    const quoted: boolean[] | null = syntax.listsQuoted ? [] : null;
    const row: CsvRow = quoted ? { line, cells, quoted } : { line, cells };
    for (;;) {
      if (row.cells.length === MAX_CELLS) throwTooLarge(row.line, 'row', MAX_CELLS);
      const isQuoted = text.charCodeAt(at) === quote;
      quoted?.push(isQuoted);
      const cell = isQuoted ? quotedCell() : plainCell();
      cells.push(cell);
      if (hasBackslash && syntax.marksEscapes && keepsEscapes(cell, isQuoted, syntax)) {
        row.keepsEscapes = true;
      }
      if (text.charCodeAt(at) !== delimiter) break;
      at++;
      if (isSpaced && text.charCodeAt(at) === SPACE) at++;
    }
    if (line > row.line) row.spansLines = true;
    if (at < text.length) endLine();
    if (!blank) yield row;
  }
}

/**
 * Returns whether every backslash of a parsed cell could begin an escape, which rules out a path such as
 * `\\host\share`. `DOM\tom` is an ordinary value in CSV, so `\t` alone counts only in a file that is laid out
 * like the text format.
 */
function keepsEscapes(cell: string, isQuoted: boolean, syntax: CsvSyntax): boolean {
  if (!cell.includes('\\') || (isQuoted && syntax.escape)) return false;
  const isLikeText = !isQuoted && (syntax.delimiter === '\t' || syntax.quote === null);
  return (isLikeText || cell.includes('\\\\')) && !cell.replace(/\\[\\'nrt\n]/g, '').includes('\\');
}

function endOfCell(text: string, from: number, delimiter: number): number {
  let at = from;
  for (const { length } = text; at < length; at++) {
    const unit = text.charCodeAt(at);
    if (unit === delimiter || unit === LF || unit === CR) break;
  }
  return at;
}

const isLfOrCrlf = (text: string, at: number): boolean =>
  text.charCodeAt(text.charCodeAt(at) === CR ? at + 1 : at) === LF;

/**
 * Returns the character that a backslash and `next` stand for. An escape that no known program writes is
 * refused, because the backslash is then probably part of the value.
 */
function unescaped(next: string, { delimiter, quote }: CsvSyntax, line: number): string {
  if (next === '') throwMalformed(line, 'the file ends within an escape');
  if (next === delimiter || ESCAPED_LITERALS.includes(next)) return next;
  if (next === '0') return '\0';
  const control = quote === null ? ESCAPED_CONTROLS[next] : undefined;
  return (
    control ??
    throwMalformed(
      line,
      'a backslash begins no known escape; "escape" is only for files that double their backslashes',
    )
  );
}

function throwMalformed(line: number, reason: string): never {
  throw new ConcordatError<CsvSyntaxError>(
    { code: 'CSV_MALFORMED', line, reason },
    `line ${line}: ${reason}`,
  );
}

function throwTooLarge(line: number, what: 'row' | 'cell', limit: number): never {
  const detail = { code: 'CSV_TOO_LARGE', line, what, limit } as const;
  throw new ConcordatError<CsvSyntaxError>(detail, `line ${line}: ${limitText(what, limit)}`);
}

/** Says which limit a table exceeds, in its unit. */
export function limitText(what: 'file' | 'line' | 'row' | 'cell', limit: number): string {
  const unit = { file: 'bytes', line: 'bytes', row: 'columns', cell: 'characters' }[what];
  return `${what === 'file' ? 'the' : 'a'} ${what} has more than ${limit} ${unit}`;
}
