/**
 * Set reconciliation with a rateless invertible Bloom lookup table (IBLT), following Yang, Gilad and
 * Alizadeh, "Practical Rateless Set Reconciliation" (SIGCOMM 2024). Two banks find the records in which they
 * differ with traffic proportional to the difference. This file encodes a sketch, and `sketch-decoder.ts`
 * decodes it.
 *
 * Beyond the paper, items are computed under a sketch key that changes with every view (`sketch-key.ts`), and
 * the receiver estimates the difference from the first symbols so that it can request the rest at once
 * (`sketch-estimate.ts`).
 */

import type { SketchItems } from './sketch-items.js';
import { HASH_LANES, ITEM_LANES, throwSketchError } from './sketch-key.js';
import { Cursors } from './sketch-mapping.js';
import { encodeSymbols, MAX_SKETCH_SYMBOLS, Symbols } from './sketch-symbols.js';

/**
 * A pass over the items computes at least one symbol for so many of them, so that most sketches need one
 * pass.
 */
const ITEMS_PER_SYMBOL = 64;
/**
 * The number of items whose cursors advance in turn. Each step of one cursor waits for the square root of the
 * step before, whereas the processor overlaps the steps of different cursors.
 */
const BATCH = 128;

/**
 * A keyed rateless sketch of a dataset: an unbounded sequence of coded symbols. About 1.4 symbols for each
 * difference let another holder of the sketch key list all differences.
 *
 * The sequence does not depend on how it is requested, so a receiver that needs more symbols requests only
 * the additional ones. Computed symbols are cached, at 32 bytes each. Each item keeps its cursor and
 * checksum, 20 bytes, so an extension continues where the last one ended. It visits all items, and therefore
 * at least doubles the symbols.
 */
export class Sketch {
  readonly #symbols = new Symbols();
  #cursors = new Cursors(0);
  #checksums = new Uint32Array(0);

  /** Creates the sketch of these items, without copying them. */
  constructor(readonly items: SketchItems) {}

  /**
   * Returns the encoding of `count` symbols, starting at index `from`.
   * @throws `SKETCH_RANGE` if an argument is not a non-negative integer or the range exceeds
   * {@link MAX_SKETCH_SYMBOLS}
   */
  symbols(from: number, count: number): Uint8Array {
    const limit = MAX_SKETCH_SYMBOLS;
    if (
      !Number.isSafeInteger(from) ||
      !Number.isSafeInteger(count) ||
      from < 0 ||
      count < 0 ||
      from + count > limit
    ) {
      throwSketchError({ code: 'SKETCH_RANGE', from, count, limit });
    }
    return encodeSymbols(this.first(from + count), from, count);
  }

  /** @internal Returns at least the first `length` symbols, which the caller must not modify. */
  first(length: number): Symbols {
    const symbols = this.#symbols;
    if (length <= symbols.length) return symbols;

    const { size, table } = this.items;
    const { lanes } = table;
    const from = symbols.length;
    const ahead = Math.min(Math.max(2 * from, Math.floor(size / ITEMS_PER_SYMBOL)), MAX_SKETCH_SYMBOLS);
    const to = Math.max(length, ahead);
    symbols.extend(to);
    if (from === 0) this.#start();

    const cursors = this.#cursors;
    const checksums = this.#checksums;
    const active = new Int32Array(BATCH);
    for (let first = 0; first < size; first += BATCH) {
      let count = Math.min(BATCH, size - first);
      for (let k = 0; k < count; k++) active[k] = first + k;
      while (count > 0) {
        let remaining = 0;
        for (let k = 0; k < count; k++) {
          const i = active[k]!;
          const symbol = cursors.next[i]!;
          if (symbol >= to) continue;
          symbols.mix(symbol, lanes, i * ITEM_LANES, checksums[i]!, 1);
          cursors.advance(i);
          active[remaining++] = i;
        }
        count = remaining;
      }
    }

    return symbols;
  }

  /** Hashes every item, and puts its cursor at symbol 0. */
  #start(): void {
    const { key, size, table } = this.items;
    const itemHash = new Uint32Array(HASH_LANES);
    this.#cursors = new Cursors(size);
    this.#checksums = new Uint32Array(size);
    for (let i = 0; i < size; i++) {
      key.hashItem(table.lanes, i * ITEM_LANES, itemHash);
      this.#cursors.start(i, itemHash);
      this.#checksums[i] = itemHash[0]!;
    }
  }
}
