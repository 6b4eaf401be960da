/**
 * Finds a cell that is merged over several records. Most programs store its value only in the first of them.
 * The others would be compared as empty, so that a payment could move to another account unnoticed.
 */

import { getOrInsert } from '../../../data/maps.js';
import type { SourceRow } from '../../source-row.js';

/** The most rows that a sheet can have. */
export const MAX_SHEET_ROWS = 2 ** 20;

/** A merged cell that spans several rows. */
export interface MergedCell {
  /** The range as the sheet names it, such as `A2:A4`. */
  readonly range: string;
  /** The index of its first column, from 0. */
  readonly column: number;
  readonly top: number;
  readonly bottom: number;
}

/** A set of row numbers, with one bit for each row of a sheet. */
class LineSet {
  readonly #bits = new Uint8Array(MAX_SHEET_ROWS / 8 + 1);

  add(line: number): void {
    this.#bits[line >> 3]! |= 1 << (line & 7);
  }

  has(line: number): boolean {
    return ((this.#bits[line >> 3] ?? 0) & (1 << (line & 7))) !== 0;
  }
}

/**
 * Remembers which cells of the records are empty, because a sheet lists its merged cells only after its last
 * row.
 */
export class EmptyCells {
  readonly #records = new LineSet();
  readonly #byColumn = new Map<number, LineSet>();

  /** @param columns the columns that are read */
  constructor(private readonly columns: ReadonlySet<number>) {}

  add({ line, cells }: SourceRow): void {
    this.#records.add(line);
    for (const column of this.columns) {
      if (cells[column] !== '') continue;
      getOrInsert(this.#byColumn, column, () => new LineSet()).add(line);
    }
  }

  /**
   * Returns whether a merged cell shows the value of one record for a later record that does not store it.
   */
  areHiddenBy({ column, top, bottom }: MergedCell): boolean {
    const empty = this.#byColumn.get(column);
    if (!empty || !this.#records.has(top) || empty.has(top)) return false;

    for (let line = top + 1; line <= Math.min(bottom, MAX_SHEET_ROWS); line++) {
      if (empty.has(line)) return true;
    }
    return false;
  }
}
