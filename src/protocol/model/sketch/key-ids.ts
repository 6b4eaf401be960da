import { toHex } from '../../../crypto/encoding/bytes.js';
import { littleEndian32 } from '../../../crypto/hashes/siphash.js';
import type { SketchItems } from './sketch-items.js';
import { ITEM_LANES, KEY_ID_LENGTH, lanesToBytes } from './sketch-key.js';

/**
 * An index from key ids to the sketch items of a dataset, as an open-addressing hash table over the two
 * 32-bit words (lanes) of an id. Crafted records cannot make lookups slow: even with the sketch key, finding
 * a record with a chosen probe sequence takes about m² tries for a table of m slots.
 */
export class KeyIds {
  /** The ascending positions of items whose id equals an earlier item's. Lookups never return them. */
  readonly repeated: readonly number[];
  readonly #lanes: Uint32Array;
  /** The hash table: each slot holds an item's position + 1, or 0 if it is empty. It is at most half full. */
  readonly #slots: Int32Array;

  constructor(items: SketchItems) {
    this.#lanes = items.table.lanes;
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(2 * Math.max(4, items.size))));
    const repeated: number[] = [];
    for (let i = 0; i < items.size; i++) {
      const slot = this.#slotOf(this.#lanes[ITEM_LANES * i]!, this.#lanes[ITEM_LANES * i + 1]!);
      if (this.#slots[slot] === 0) this.#slots[slot] = i + 1;
      else repeated.push(i);
    }
    this.repeated = repeated;
  }

  /** Returns the position of the first item with this id (bytes or hex), or −1. */
  find(id: string | Uint8Array): number {
    if (typeof id !== 'string') {
      return this.#slots[this.#slotOf(littleEndian32(id, 0) >>> 0, littleEndian32(id, 4) >>> 0)]! - 1;
    }
    if (id.length !== 2 * KEY_ID_LENGTH) return -1;
    const low = swapBytes(Number.parseInt(id.slice(0, 8), 16));
    const high = swapBytes(Number.parseInt(id.slice(8), 16));
    return this.#slots[this.#slotOf(low, high)]! - 1;
  }

  /** Returns the id (in hex) of the item at a position. */
  at(position: number): string {
    return toHex(lanesToBytes(this.#lanes, ITEM_LANES * position, KEY_ID_LENGTH));
  }

  /** Returns the first four bytes of the id at a position, as a big-endian number. */
  prefix(position: number): number {
    return swapBytes(this.#lanes[ITEM_LANES * position]!);
  }

  /** Compares the ids at two positions in byte order. */
  compare(a: number, b: number): number {
    const lanes = this.#lanes;
    return (
      this.prefix(a) - this.prefix(b) ||
      swapBytes(lanes[ITEM_LANES * a + 1]!) - swapBytes(lanes[ITEM_LANES * b + 1]!)
    );
  }

  /** Returns the slot of the item with this id, or the empty slot where it would go. */
  #slotOf(low: number, high: number): number {
    const mask = this.#slots.length - 1;
    const step = high | 1;
    for (let slot = low & mask; ; slot = (slot + step) & mask) {
      const at = ITEM_LANES * (this.#slots[slot]! - 1);
      if (at < 0 || (this.#lanes[at] === low && this.#lanes[at + 1] === high)) return slot;
    }
  }
}

/** Reads the bytes of a little-endian lane as a big-endian number. */
const swapBytes = (lane: number): number =>
  ((lane << 24) | ((lane & 0xff00) << 8) | ((lane >>> 8) & 0xff00) | (lane >>> 24)) >>> 0;
