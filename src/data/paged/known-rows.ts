import { FINGERPRINT_WORDS, type PagedRecords } from './paged-records.js';

/**
 * An index of the previous read's records by row fingerprint, which also tracks the rows that appear again.
 * It is an open-addressing hash table. Fingerprints use a secret key, so a crafted file cannot make it slow.
 */
export class PreviousRows {
  /** The line on which each row of the previous read appeared again, or 0 if it has not. */
  readonly lines: Uint32Array;
  readonly #fingerprints: Int32Array;
  /** The hash table: each slot holds row + 1, or 0 if it is empty. It is at most half full. */
  readonly #slots: Int32Array;

  constructor(records: PagedRecords) {
    const prints = records.fingerprints();
    const slots = new Int32Array(2 ** Math.ceil(Math.log2(2 * records.size + 1)));
    const mask = slots.length - 1;
    for (let row = 0, at = 0; row < records.size; row++, at += FINGERPRINT_WORDS) {
      if ((prints[at]! | prints[at + 1]! | prints[at + 2]! | prints[at + 3]!) === 0) continue;
      let slot = prints[at]! & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = row + 1;
    }
    this.lines = new Uint32Array(records.size);
    this.#fingerprints = prints;
    this.#slots = slots;
  }

  /**
   * Records that a row appeared again. Returns false if the row is new, or if it has already appeared and so
   * is a duplicate.
   */
  keep(print: Int32Array, line: number): boolean {
    const prints = this.#fingerprints;
    const mask = this.#slots.length - 1;
    for (let slot = print[0]! & mask; this.#slots[slot] !== 0; slot = (slot + 1) & mask) {
      const row = this.#slots[slot]! - 1;
      let same = 0;
      while (same < FINGERPRINT_WORDS && prints[FINGERPRINT_WORDS * row + same] === print[same]) same++;
      if (same < FINGERPRINT_WORDS) continue;
      if (this.lines[row] !== 0) return false;
      this.lines[row] = line;
      return this.lines[row] !== 0;
    }
    return false;
  }
}
