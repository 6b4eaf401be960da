// Lays out text for a terminal: tables, labelled facts and bars. All widths are terminal columns, so East
// Asian wide characters count as two and combining marks as none.
import stringWidth from 'string-width';
import type { Paint } from './paint.js';
import { printable } from './printable.js';

/** The width of a summary, in columns. */
export const PAGE_WIDTH = 80;
/** The width in columns of the label, with its indent, in a line that {@link label} formats. */
export const LABEL_WIDTH = 14;
/** The minimum width to which a table column is narrowed. */
const MIN_WIDTH = 6;

/** A column of a table. */
export interface Column {
  readonly title: string;
  readonly align: 'left' | 'right';
  /** True if this column is narrowed when the table is too wide. Only the first such column is. */
  readonly shrinks?: boolean;
}

/** A cell of a table: its text, and optionally a function that colours it. */
export interface Cell {
  readonly text: string;
  readonly paint?: (text: string) => string;
}

/** Returns the number of terminal columns that a text takes. */
export const widthOf = (text: string): number => stringWidth(text);

/**
 * Draws a table with box-drawing characters. The shrinking column is narrowed to fit the table into `width`
 * as far as possible. Its text wraps between words, and a word that is too long ends in `…`.
 */
export function drawTable(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
  width: number,
  paint: Paint,
): string[] {
  const texts = rows.map((row) => row.map(({ text }) => printable(text)));
  const widths = columns.map(({ title }, c) =>
    texts.reduce((widest, row) => Math.max(widest, widthOf(row[c] ?? '')), widthOf(title)),
  );
  const total = widths.reduce((sum, w) => sum + w + 3, 1);
  const shrinking = columns.findIndex(({ shrinks }) => shrinks);
  if (shrinking >= 0 && total > width) {
    widths[shrinking] = Math.max(MIN_WIDTH, widths[shrinking]! - (total - width));
  }

  const rule = (left: string, middle: string, right: string): string =>
    paint.dim(left + widths.map((w) => '─'.repeat(w + 2)).join(middle) + right);
  const bar = paint.dim('│');
  const line = (cells: readonly string[], painted: (text: string, c: number) => string): string =>
    `${bar} ${cells.map((text, c) => painted(padded(text, widths[c]!, columns[c]!.align), c)).join(` ${bar} `)} ${bar}`;
  return [
    rule('┌', '┬', '┐'),
    line(
      columns.map(({ title }) => title),
      (text) => paint.bold(text),
    ),
    rule('├', '┼', '┤'),
    ...texts.flatMap((row, r) =>
      brokenRow(row, shrinking, widths).map((part) =>
        line(part, (text, c) => rows[r]![c]?.paint?.(text) ?? text),
      ),
    ),
    rule('└', '┴', '┘'),
  ];
}

/**
 * Splits a row into as many lines as its shrinking column needs. The other cells are filled only in the first
 * line.
 */
function brokenRow(row: readonly string[], shrinking: number, widths: readonly number[]): string[][] {
  if (shrinking < 0) return [[...row]];
  return wrapped(row[shrinking] ?? '', widths[shrinking]!).map((part, i) =>
    row.map((text, c) => (c === shrinking ? part : i === 0 ? text : '')),
  );
}

/** Matches a command in backticks, in which a quoted word may have backticks of its own, or else a space. */
const COMMAND_OR_SPACE = /`(?:npx --no )?concordat (?:'[^']*'|\\'|[^`'\\]|\\(?!'))*`| /g;

/** Splits a text at its spaces. A proposed command counts as one word, so that it can be pasted. */
function wordsOf(text: string): string[] {
  const words: string[] = [];
  let start = 0;
  for (const { 0: match, index } of text.matchAll(COMMAND_OR_SPACE)) {
    if (match !== ' ') continue;
    words.push(text.slice(start, index));
    start = index + 1;
  }
  return [...words, text.slice(start)];
}

/** Wraps a text at spaces into lines of at most `width` columns. A longer word or command stays whole. */
export function wrapped(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of wordsOf(text)) {
    if (line !== '' && widthOf(line) + 1 + widthOf(word) > width) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line];
}

/** Joins texts into one if that fits on a line beside a label. Otherwise each stays a line of its own. */
export function joinedIfShort(texts: readonly string[], separator: string): string[] {
  const line = texts.join(separator);
  return line !== '' && widthOf(line) <= PAGE_WIDTH - LABEL_WIDTH ? [line] : [...texts];
}

/** Cuts a text to at most `width` columns. A text that was cut ends in `…`. */
export function truncated(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  let kept = '';
  for (const character of text) {
    if (widthOf(kept + character) >= width) break;
    kept += character;
  }
  return `${kept}…`;
}

/** Pads or cuts a text to exactly `width` columns. */
export function padded(text: string, width: number, align: 'left' | 'right'): string {
  const shown = truncated(text, width);
  const space = ' '.repeat(Math.max(0, width - widthOf(shown)));
  return align === 'left' ? shown + space : space + shown;
}

/**
 * Formats a labelled fact: the name in bold, then the text, wrapped to the page width. A hex string that is
 * longer than a line is split. Other long words stay whole, so that file paths remain usable.
 */
export function label(name: string, text: string, paint: Paint): string[] {
  const broken = printable(text).replace(/\b[0-9a-f]{67,}\b/g, (hex) => hex.replaceAll(/.{66}(?=.)/g, '$& '));
  const lines = wrapped(broken, PAGE_WIDTH - LABEL_WIDTH);
  return lines.map((line, i) => `  ${paint.bold((i === 0 ? name : '').padEnd(LABEL_WIDTH - 2))}${line}`);
}

/**
 * Returns the segments of a bar of `width` columns, proportional to `values` and each drawn with its own
 * character. Every value above zero gets at least one column, so that rare cases stay visible.
 */
export function stackedBar(
  values: readonly number[],
  characters: readonly string[],
  width: number,
): readonly string[] {
  const total = values.reduce((sum, value) => sum + value, 0);
  if (total === 0) return values.map(() => '');
  const lengths = values.map((value) => (value === 0 ? 0 : Math.max(1, Math.round((value / total) * width))));
  const widest = lengths.indexOf(Math.max(...lengths));
  lengths[widest]! += width - lengths.reduce((sum, length) => sum + length, 0);
  return lengths.map((length, i) => (characters[i] ?? ' ').repeat(Math.max(0, length)));
}
