import { Checksum } from '../checksum.js';
import type { SourceRow } from '../source-row.js';

/** Precedes a row that is left out. No key has this length. */
const LEFT_OUT = -1;

/**
 * A digest of the order of a table's rows. Records are paired by key, but a report may name a group only
 * once, for all the rows below. If two files have equal records and equal digests, no row can have moved to
 * another group.
 */
export class RowOrder {
  readonly #checksum = new Checksum();
  #lastRecordLine = 0;

  get digest(): number {
    return this.#checksum.value;
  }

  /** Adds a record by the canonical bytes of its key, which do not depend on the dialect. */
  addRecord(key: Uint8Array, line: number): void {
    this.#lastRecordLine = line;
    this.#checksum.addBytes(key);
  }

  /** Adds the cells of a row, unless it has just become a record. A row that is left out may be a heading. */
  addIfLeftOut(row: SourceRow): void {
    if (row.line === this.#lastRecordLine) return;
    this.#checksum.addNumber(LEFT_OUT);
    for (const cell of row.cells) this.#checksum.addText(cell);
  }
}
