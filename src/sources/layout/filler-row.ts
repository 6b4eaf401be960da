import type { SourceRow } from '../source-row.js';

/**
 * Returns whether a row is filler under any schema: empty cells as spreadsheets write, a ruled line as
 * database tools draw under headers, or the U+001A that ends a DOS file.
 */
export function isFillerRow({ cells }: SourceRow): boolean {
  // Fast path: nearly every row starts with a digit or a letter.
  const first = cells[0]?.charCodeAt(0) ?? 0;
  if ((first >= 0x30 && first <= 0x39) || ((first | 0x20) >= 0x61 && (first | 0x20) <= 0x7a)) return false;
  if (cells.every((cell) => cell.trim() === '' || cell === DOS_END)) return true;
  return (
    RULER.test(cells[0]!) &&
    /---|===|\*\*\*|___/.test(cells.join(' ')) &&
    cells.every((cell) => RULER.test(cell))
  );
}

const DOS_END = '\u001a';
const RULER = /^[-=+*_ ]*$/;
