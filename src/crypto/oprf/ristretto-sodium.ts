// ristretto255 by libsodium. Its interface takes and returns encoded elements, one operation per call, and it has no
// multi-scalar multiplication, so sums are computed term by term. This file adapts it to `Ristretto`: libsodium refuses to
// return the identity from a multiplication, and its errors carry no codes.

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

/** A public coefficient below this magnitude, a power of two, is applied by additions. One multiplication costs about four. */
const SMALL = 32;

/** Returns a scalar as a signed number if its magnitude is below {@link SMALL}, and otherwise 0. */
function smallValueOf(scalar: bigint): number {
  if (scalar < SMALL) return Number(scalar);
  return ORDER - scalar < SMALL ? Number(scalar - ORDER) : 0;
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
        if (isZero(scalar) || isIdentity(element))
          return isValid(element) ? identity() : refuse({ code: 'OPRF_BAD_ELEMENT' });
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
   * Returns Σ scalars[i]·elements[i] for public scalars. The Lagrange coefficients of a few holders are mostly small
   * integers, so all small terms share one pass of doubling and adding (Straus's method).
   */
  function sum(scalars: readonly bigint[], elements: readonly Uint8Array[]): Uint8Array {
    expectTerms(scalars, elements);
    const empty = identity();
    let total = empty;
    const accumulate = (element: Uint8Array): void => {
      total = total === empty ? element : add(total, element);
    };
    const values = scalars.map(smallValueOf);
    for (let bit = SMALL / 2; bit > 0; bit >>= 1) {
      accumulate(total);
      for (const [i, value] of values.entries()) if (value > 0 && value & bit) accumulate(elements[i]!);
      for (const [i, value] of values.entries())
        if (value < 0 && -value & bit) total = subtract(total, elements[i]!);
    }
    // This includes the scalar 0, because the multiplication validates its element.
    for (const [i, value] of values.entries())
      if (value === 0) accumulate(multiply(scalars[i]!, elements[i]!));
    // A lone element has been neither validated nor copied yet.
    return elements.length === 1 ? add(empty, total) : total;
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
