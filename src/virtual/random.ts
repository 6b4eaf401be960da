import { isBytes, utf8 } from '../crypto/encoding/bytes.js';
import { hash } from '../crypto/hashes/hash.js';
import { ConcordatError } from '../errors/error.js';

/** The errors of {@link Random}. */
export type RandomError =
  /** A numeric seed is not a safe integer. */
  | { readonly code: 'RANDOM_SEED_INVALID'; readonly seed: number }
  /** An argument is not a whole number in the allowed range. */
  | { readonly code: 'RANDOM_BOUND_INVALID'; readonly argument: string; readonly got: number }
  /** The list to pick from is empty. */
  | { readonly code: 'RANDOM_NOTHING_TO_PICK' };

const rotate = (x: number, by: number): number => (x << by) | (x >>> (32 - by));

/**
 * Creates the generator xoshiro128** 1.1 of Blackman and Vigna. It updates `state` in place.
 *
 * @param state four 32-bit words, not all zero
 * @returns a function that returns the next unsigned 32-bit number
 */
export function xoshiro128(state: Uint32Array): () => number {
  return () => {
    const result = Math.imul(rotate(Math.imul(state[1]!, 5), 7), 9) >>> 0;
    const shifted = state[1]! << 9;
    state[2]! ^= state[0]!;
    state[3]! ^= state[1]!;
    state[1]! ^= state[2]!;
    state[0]! ^= state[3]!;
    state[2]! ^= shifted;
    state[3] = rotate(state[3]!, 11);
    return result;
  };
}

/**
 * A seeded pseudo-random generator that gives the same stream on every platform. All chance in a dry run
 * comes from it.
 *
 * Seeds and labels are hashed with SHA-256, so neighbouring seeds give unrelated streams. The output is *not*
 * cryptographically secure: xoshiro128** can be predicted from a few outputs. Use keys derived from it only
 * in dry runs.
 * @category Adversaries
 * @stable
 */
export interface Random {
  /**
   * Returns an independent stream for one purpose. It depends only on this generator's seed and on `label`,
   * so adding a draw in one place changes nothing elsewhere. The same label gives the same stream again.
   */
  fork(label: string): Random;
  /** Returns a number in [0, 1) with 53 random bits. */
  next(): number;
  /**
   * Returns true with the given probability. It consumes one draw whatever the probability is.
   * @param probability from 0 (never) to 1 (always)
   */
  chance(probability: number): boolean;
  /**
   * Returns a uniform integer from 0 to `bound` − 1, by rejection sampling.
   * @param bound 1 to 2^53 − 1
   * @throws `RANDOM_BOUND_INVALID`
   */
  int(bound: number): number;
  /**
   * Returns random bytes.
   * @param length 0 to 2^32 − 1
   * @throws `RANDOM_BOUND_INVALID`
   */
  bytes(length: number): Uint8Array;
  /** Returns a uniformly shuffled copy of `items` (Fisher-Yates). */
  shuffle<T>(items: readonly T[]): T[];
  /**
   * Returns one of the items, uniformly.
   * @throws `RANDOM_NOTHING_TO_PICK` if there are none
   */
  pick<T>(items: readonly T[]): T;
}

class SeededRandom implements Random {
  readonly #key: Uint8Array;
  readonly #uint32: () => number;

  constructor(seed: number | string | Uint8Array) {
    this.#key = seedKey(seed);
    const view = new DataView(this.#key.buffer, this.#key.byteOffset);
    this.#uint32 = xoshiro128(Uint32Array.from([0, 4, 8, 12], (offset) => view.getUint32(offset)));
  }

  fork(label: string): Random {
    return new SeededRandom(hash('simulation', utf8('fork'), this.#key, utf8(label)));
  }

  next(): number {
    return this.#uint53() / 2 ** 53;
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  int(bound: number): number {
    if (!Number.isSafeInteger(bound) || bound < 1) throwBoundError('bound', bound);
    const small = bound <= 2 ** 32;
    const span = small ? 2 ** 32 : 2 ** 53;
    const limit = span - (span % bound);
    for (;;) {
      const drawn = small ? this.#uint32() : this.#uint53();
      if (drawn < limit) return drawn % bound;
    }
  }

  bytes(length: number): Uint8Array {
    if (!Number.isSafeInteger(length) || length < 0 || length >= 2 ** 32) throwBoundError('length', length);
    const out = new Uint8Array(length);
    for (let i = 0, word = 0; i < length; i++, word >>>= 8) {
      if (i % 4 === 0) word = this.#uint32();
      out[i] = word & 255;
    }
    return out;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const out = [...items];
    for (let i = out.length - 1; i > 0; i--) {
      const j = this.int(i + 1);
      [out[i], out[j]] = [out[j]!, out[i]!];
    }
    return out;
  }

  pick<T>(items: readonly T[]): T {
    if (items.length === 0) {
      throw new ConcordatError<RandomError>(
        { code: 'RANDOM_NOTHING_TO_PICK' },
        'there is nothing to pick from',
      );
    }
    return items[this.int(items.length)]!;
  }

  #uint53(): number {
    const high = this.#uint32() >>> 11;
    return high * 2 ** 32 + this.#uint32();
  }
}

/**
 * Creates a generator. The seed is a safe integer, a text or bytes; the number 1 and the text "1" are
 * different seeds.
 * @throws `RANDOM_SEED_INVALID` for a number that is not a safe integer
 * @internal
 */
export const Random: new (seed: number | string | Uint8Array) => Random = SeededRandom;

/**
 * Hashes a seed to 32 bytes. The seed's type is hashed too, so that a text never collides with a number or
 * with bytes.
 */
function seedKey(seed: number | string | Uint8Array): Uint8Array {
  if (isBytes(seed)) return hash('simulation', utf8('bytes'), seed);
  if (typeof seed === 'string') return hash('simulation', utf8('text'), utf8(seed));
  if (!Number.isSafeInteger(seed)) {
    throw new ConcordatError<RandomError>(
      { code: 'RANDOM_SEED_INVALID', seed },
      `the seed ${seed} is not an integer below 2^53`,
    );
  }
  return hash('simulation', utf8('number'), utf8(seed.toString()));
}

function throwBoundError(argument: string, got: number): never {
  throw new ConcordatError<RandomError>(
    { code: 'RANDOM_BOUND_INVALID', argument, got },
    `"${argument}" is ${got}, which is not a valid size`,
  );
}
