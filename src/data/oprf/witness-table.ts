import { KeyIndex } from '../records/key-order.js';
import { copyInto, DIGEST } from '../records/record-store.js';
import { copyDigest } from '../records/records-root.js';

/** Digests with their witnesses and tags, in three columns of 32 bytes a row. A row never changes. */
export class ElementTable {
  size = 0;
  /** What rows are found by: plain digests, of keys and of records alike. */
  keyDigests = new Uint8Array(0);
  elements = new Uint8Array(0);
  outputs = new Uint8Array(0);
  readonly #index = new KeyIndex(this);

  /** The row of digest `i` of these, or −1. */
  find(digests: Uint8Array, i = 0): number {
    return this.#index.find(digests, DIGEST * i);
  }

  /** Adds row `i` of three columns, unless its digest is here. */
  add(digests: Uint8Array, witnesses: Uint8Array, tags: Uint8Array, i = 0): void {
    if (this.find(digests, i) >= 0) return;
    this.reserve(1);
    const at = DIGEST * this.size;
    copyDigest(digests, i, this.keyDigests, at);
    copyDigest(witnesses, i, this.elements, at);
    copyDigest(tags, i, this.outputs, at);
    this.#index.add(this.size++);
  }

  /** Makes room for so many rows more. */
  reserve(rows: number): void {
    if (DIGEST * (this.size + rows) <= this.outputs.length) return;
    const length = DIGEST * Math.ceil(1.25 * (this.size + rows) + 8);
    this.keyDigests = copyInto(new Uint8Array(length), this.keyDigests);
    this.elements = copyInto(new Uint8Array(length), this.elements);
    this.outputs = copyInto(new Uint8Array(length), this.outputs);
  }

  /** A copy of a row's witness. */
  element(row: number): Uint8Array {
    return this.elements.slice(DIGEST * row, DIGEST * (row + 1));
  }
}
