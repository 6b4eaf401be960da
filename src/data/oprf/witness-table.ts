import { KeyIndex } from '../records/key-order.js';
import { copyInto, DIGEST } from '../records/record-store.js';
import { copyDigest } from '../records/records-root.js';

/**
 * Plain digests with their OPRF elements and outputs, in three columns of 32 bytes a row. A row never
 * changes.
 */
export class ElementTable {
  size = 0;
  /** The lookup column: plain digests of both keys and records. */
  keyDigests = new Uint8Array(0);
  elements = new Uint8Array(0);
  outputs = new Uint8Array(0);
  readonly #index = new KeyIndex(this);

  /** Returns the row of the `i`-th digest in `digests`, or −1. */
  find(digests: Uint8Array, i = 0): number {
    return this.#index.find(digests, DIGEST * i);
  }

  /** Adds the `i`-th entry of the three columns, unless its digest is already present. */
  add(digests: Uint8Array, witnesses: Uint8Array, tags: Uint8Array, i = 0): void {
    if (this.find(digests, i) >= 0) return;
    this.reserve(1);
    const at = DIGEST * this.size;
    copyDigest(digests, i, this.keyDigests, at);
    copyDigest(witnesses, i, this.elements, at);
    copyDigest(tags, i, this.outputs, at);
    this.#index.add(this.size++);
  }

  /** Ensures capacity for `rows` more rows. */
  reserve(rows: number): void {
    if (DIGEST * (this.size + rows) <= this.outputs.length) return;
    const length = DIGEST * Math.ceil(1.25 * (this.size + rows) + 8);
    this.keyDigests = copyInto(new Uint8Array(length), this.keyDigests);
    this.elements = copyInto(new Uint8Array(length), this.elements);
    this.outputs = copyInto(new Uint8Array(length), this.outputs);
  }

  /** Returns a copy of a row's element. */
  element(row: number): Uint8Array {
    return this.elements.slice(DIGEST * row, DIGEST * (row + 1));
  }
}
