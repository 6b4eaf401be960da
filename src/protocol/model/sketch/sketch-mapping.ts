import { copyInto } from '../../../data/records/record-store.js';

/**
 * The mapping from items to coded symbols, following Yang, Gilad and Alizadeh, "Practical Rateless Set
 * Reconciliation" (SIGCOMM 2024), §4. Symbol i holds each item independently with probability
 * ρ(i) = 1/(1 + i/2). Every item is therefore in symbol 0, and in about 2·ln(m/2) of the first m symbols.
 *
 * After symbol i, an item's next symbol lies beyond i + x with probability
 * ∏ (1 − ρ(i+k)) = (i+1)(i+2) / ((i+x+1)(i+x+2)). Setting this equal to a uniform V gives
 * next = ⌈√((i+1)(i+2)/V + ¼) − 3/2⌉, which is the exact distribution rather than an approximation. IEEE 754
 * rounds products, quotients and square roots correctly, unlike powers and logarithms, so every platform
 * computes the same indexes, even above 2^32.
 */

/** Returns the fraction ρ(i) of items that symbol i holds. */
export function density(symbol: number): number {
  return 2 / (symbol + 2);
}

/**
 * The current positions of many items in their sequences of symbol indexes. Each item has its own
 * xoroshiro64** generator (Blackman and Vigna), seeded with two lanes of the item's hash.
 */
export class Cursors {
  /** The next symbol of each item, starting at 0. Indexes may exceed 2^32, so they are stored as doubles. */
  next: Float64Array;
  #state: Uint32Array;

  /** @param capacity the initial number of cursors; {@link start} adds more as needed */
  constructor(capacity: number) {
    this.next = new Float64Array(Math.max(1, capacity));
    this.#state = new Uint32Array(2 * this.next.length);
  }

  /** Resets cursor `at` to symbol 0, for the item with this hash. */
  start(at: number, itemHash: Uint32Array): void {
    if (at >= this.next.length) this.#grow();
    this.next[at] = 0;
    const low = itemHash[2]!;
    const high = itemHash[3]!;
    // The generator must not start in the all-zero state.
    this.#state[2 * at] = low === 0 && high === 0 ? 1 : low;
    this.#state[2 * at + 1] = high;
  }

  /** Moves cursor `at` to its next symbol. */
  advance(at: number): void {
    const index = this.next[at]!;
    let s0 = this.#state[2 * at]! | 0;
    let s1 = this.#state[2 * at + 1]! | 0;
    const product = Math.imul(s0, 0x9e3779bb);
    const random = Math.imul((product << 5) | (product >>> 27), 5) >>> 0;
    s1 ^= s0;
    s0 = ((s0 << 26) | (s0 >>> 6)) ^ s1 ^ (s1 << 9);
    s1 = (s1 << 13) | (s1 >>> 19);
    this.#state[2 * at] = s0;
    this.#state[2 * at + 1] = s1;
    const uniform = (random + 1) / 0x100000000;
    const next = Math.ceil(Math.sqrt(((index + 1) * (index + 2)) / uniform + 0.25) - 1.5);
    this.next[at] = next > index ? next : index + 1;
  }

  #grow(): void {
    this.next = copyInto(new Float64Array(2 * this.next.length), this.next);
    this.#state = copyInto(new Uint32Array(2 * this.#state.length), this.#state);
  }
}
