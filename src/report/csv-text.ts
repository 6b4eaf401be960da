import { quotedName } from '../data/resolve/bank-names.js';

/**
 * One line of CSV (RFC 4180), quoted where a cell holds a comma, a quote, a line end, or space at an end that readers
 * would trim. It ends in LF alone, so that line tools work on it; every reader of RFC 4180 takes that too. Controls but
 * tab and line ends, which would drive a terminal that shows the file, are written out as `<U+001B>`.
 */
export function csvLine(cells: readonly string[]): string {
  return `${cells.map(csvCell).join(',')}\n`;
}

const escapeCodePoint = (character: string): string =>
  `<U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}>`;

function csvCell(cell: string): string {
  const text = cell.replace(/(?![\t\r\n])\p{Cc}/gu, escapeCodePoint);
  return /[",\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/**
 * A cell that a spreadsheet shows and does not run: an apostrophe comes before what would begin a formula (`=`, `+`, `-`, `@`,
 * also in full width, tab, line ends), and before such a cell that has apostrophes already, so that cells that differ are
 * written differently. Numbers, such as `-5.00`, stay numbers. What cannot be seen (see `printable`) is written out: two cells
 * that differ in nothing else would look alike.
 */
export function neutralise(cell: string): string {
  const shown = cell.replace(/[\p{Cf}\p{Zl}\p{Zp}]|(?! )\p{Zs}/gu, escapeCodePoint);
  return isFormula(shown) ? `'${shown}` : shown;
}

function isFormula(cell: string): boolean {
  if (/^[+-]?[0-9]+(\.[0-9]+)?$/.test(cell)) return false;
  return /^'*[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/.test(cell);
}

/** Names in one cell, with `;` between them. */
export const joinedNames = (names: readonly string[]): string => names.map(quotedName).join(';');
