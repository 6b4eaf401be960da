// ristretto255 by libsodium. Its interface takes and returns encoded elements, one operation per call, and it
// has no multi-scalar multiplication, so sums are computed term by term. This file adapts it to `Ristretto`:
// libsodium refuses to return the identity from a multiplication, and its errors carry no codes.

import { equalBytes, expectBytes } from '../encoding/bytes.js';
import {
  ELEMENT_LENGTH,
  encodeScalar,
  expectTerms,
  expectWeights,
  GENERATOR,
  isIdentity,
  ORDER,
  type Ristretto,
  refuse,
  SMALL_SCALAR,
} from './ristretto.js';

/** The part of `libsodium-wrappers-sumo` that is used. */
export interface SodiumModule {
  readonly ready: Promise<void>;
  crypto_core_ristretto255_is_valid_point(element: Uint8Array): boolean;
  crypto_core_ristretto255_from_hash(bytes: Uint8Array): Uint8Array;
  crypto_core_ristretto255_add(a: Uint8Array, b: Uint8Array): Uint8Array;
  crypto_core_ristretto255_sub(a: Uint8Array, b: Uint8Array): Uint8Array;
  crypto_scalarmult_ristretto255(scalar: Uint8Array, element: Uint8Array): Uint8Array;
  crypto_scalarmult_ristretto255_base(scalar: Uint8Array): Uint8Array;
}

/** Returns a scalar as a signed number if its magnitude is below {@link SMALL_SCALAR}, and otherwise 0. */
function smallValueOf(scalar: bigint): number {
  if (scalar < SMALL_SCALAR) return Number(scalar);
  return ORDER - scalar < SMALL_SCALAR ? Number(scalar - ORDER) : 0;
}

const identity = (): Uint8Array => new Uint8Array(ELEMENT_LENGTH);

/**
 * Whether all bytes are zero. It reads every byte, so that timing does not reveal a secret's first nonzero
 * byte.
 */
const isZero = (bytes: Uint8Array): boolean => bytes.reduce((bits, byte) => bits | byte, 0) === 0;

/**
 * Whether `bytes` is 32 bytes with the top bit clear. This is checked before each call, because libsodium's
 * wrapper would accept a string, and older versions of libsodium ignore the top bit.
 */
const isWellFormed = (bytes: Uint8Array): boolean =>
  bytes instanceof Uint8Array && bytes.length === ELEMENT_LENGTH && bytes[ELEMENT_LENGTH - 1]! < 0x80;

/** Creates the backend on a libsodium module whose `ready` promise has resolved. */
export function sodiumRistretto(sodium: SodiumModule): Ristretto {
  const isValid = (bytes: Uint8Array): boolean =>
    isWellFormed(bytes) && sodium.crypto_core_ristretto255_is_valid_point(bytes);

  /**
   * Runs a libsodium operation on these encoded elements. libsodium validates them while decoding, so they
   * are validated again only after a failure, to throw `OPRF_BAD_ELEMENT`.
   */
  function decoding(elements: readonly Uint8Array[], operation: () => Uint8Array): Uint8Array {
    if (!elements.every(isWellFormed)) refuse({ code: 'OPRF_BAD_ELEMENT' });
    try {
      return operation();
    } catch (error) {
      if (!elements.every(isValid)) refuse({ code: 'OPRF_BAD_ELEMENT' });
      throw error;
    }
  }

  const add = (a: Uint8Array, b: Uint8Array) =>
    decoding([a, b], () => sodium.crypto_core_ristretto255_add(a, b));
  const subtract = (a: Uint8Array, b: Uint8Array) =>
    decoding([a, b], () => sodium.crypto_core_ristretto255_sub(a, b));

  /** Returns scalar·element, and erases `scalar`, the 32-byte encoding of a reduced scalar. */
  function times(scalar: Uint8Array, element: Uint8Array): Uint8Array {
    try {
      return decoding([element], () => {
        if (isZero(scalar) || isIdentity(element)) {
          return isValid(element) ? identity() : refuse({ code: 'OPRF_BAD_ELEMENT' });
        }
        // libsodium has a table of the generator's multiples.
        return equalBytes(element, GENERATOR)
          ? sodium.crypto_scalarmult_ristretto255_base(scalar)
          : sodium.crypto_scalarmult_ristretto255(scalar, element);
      });
    } finally {
      scalar.fill(0);
    }
  }

  const multiply = (scalar: bigint, element: Uint8Array) => times(encodeScalar(scalar), element);

  /**
   * Returns Σ values[i]·elements[i] for two or more small nonzero integers, by additions, each of which costs
   * less than a quarter of a multiplication. This is the method of Bos and Coster (de Rooij, EUROCRYPT 1994):
   * it keeps rewriting the two largest terms as aP + bQ = (a − b)P + b(Q + P), and halves a coefficient that
   * is far above the next.
   */
  function smallSum(values: readonly number[], elements: readonly Uint8Array[]): Uint8Array {
    let terms = values.map((value, i) => ({ value, element: elements[i]! }));
    for (;;) {
      terms = terms.filter(({ value }) => value !== 0).sort((a, b) => Math.abs(b.value) - Math.abs(a.value));
      const { value, element } = terms.shift()!;
      const [next] = terms;
      if (!next && Math.abs(value) === 1) return value > 0 ? element : subtract(identity(), element);
      if (next && Math.abs(value) <= 3 * Math.abs(next.value)) {
        const sign = Math.sign(value * next.value);
        next.element = (sign > 0 ? add : subtract)(next.element, element);
        terms.push({ value: value - sign * next.value, element });
      } else {
        terms.push(
          { value: Math.trunc(value / 2), element: add(element, element) },
          { value: value % 2, element },
        );
      }
    }
  }

  function sum(scalars: readonly bigint[], elements: readonly Uint8Array[]): Uint8Array {
    expectTerms(scalars, elements);
    const values = scalars.map(smallValueOf);
    // A lone element, or one with the scalar 0, might enter no addition, and so would not be validated.
    if (values.length > 1 && !values.includes(0)) return smallSum(values, elements);
    const [first = identity(), ...others] = scalars.map((scalar, i) => multiply(scalar, elements[i]!));
    return others.reduce(add, first);
  }

  return {
    name: 'sodium',
    isElement: (bytes) => isValid(bytes) && !isIdentity(bytes),
    fromUniform: (bytes) => sodium.crypto_core_ristretto255_from_hash(expectBytes(bytes, 64, 'bytes')),
    multiply,
    multiplyBase: (scalar) => multiply(scalar, GENERATOR),
    add,
    sum,
    weightedSum(weights, elements) {
      expectWeights(weights, elements);
      return weights.reduce((total, weight, i) => {
        const scalar = new Uint8Array(ELEMENT_LENGTH);
        scalar.set(weight);
        return add(total, times(scalar, elements[i]!));
      }, identity());
    },
    addMultiples(elements, scalars, base) {
      expectTerms(scalars, elements);
      if (!isValid(base)) refuse({ code: 'OPRF_BAD_ELEMENT' });
      return scalars.map((scalar, i) => add(elements[i]!, multiply(scalar, base)));
    },
  };
}
