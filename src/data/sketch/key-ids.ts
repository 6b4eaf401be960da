import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { littleEndian32 } from '../../crypto/hashes/siphash.js';
import { KEY_ID_LENGTH } from '../conflict/conflict.js';
import type { SketchItems } from './sketch-items.js';
import { ITEM_LANES, lanesToBytes } from './sketch-key.js';

/**
 * The key ids of the items of a data set, and who has which: an open hash table over the two lanes of an id. Who knows the
 * key makes k records share a path through it with as many tries for each as the square of the table's size.
 */
export class KeyIds {
  /** Items whose id is that of an earlier one, ascending: they are not found. */
  readonly repeated: readonly number[];
  readonly #lanes: Uint32Array;
  /** Position + 1 of an item, or 0. At most half full. */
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

  /** The position of the first item with this id (hex), −1 when there is none. */
  find(id: string): number {
    if (id.length !== 2 * KEY_ID_LENGTH) return -1;
    const bytes = fromHex(id);
    return this.#slots[this.#slotOf(littleEndian32(bytes, 0) >>> 0, littleEndian32(bytes, 4) >>> 0)]! - 1;
  }

  /** The id (hex) of the item at a position. */
  at(position: number): string {
    return toHex(lanesToBytes(this.#lanes, ITEM_LANES * position, KEY_ID_LENGTH));
  }

  /** The first four bytes of the id at a position, as a big-endian number. */
  prefix(position: number): number {
    const lane = this.#lanes[ITEM_LANES * position]!;
    return ((lane << 24) | ((lane & 0xff00) << 8) | ((lane >>> 8) & 0xff00) | (lane >>> 24)) >>> 0;
  }

  /** The slot of the item with this id, or the empty one where it would be. */
  #slotOf(low: number, high: number): number {
    const mask = this.#slots.length - 1;
    const step = high | 1;
    for (let slot = low & mask; ; slot = (slot + step) & mask) {
      const at = ITEM_LANES * (this.#slots[slot]! - 1);
      if (at < 0 || (this.#lanes[at] === low && this.#lanes[at + 1] === high)) return slot;
    }
  }
}
