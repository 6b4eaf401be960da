import { ristretto255 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { expectList } from '../../errors/argument.js';
import { ConcordatError, messageOf } from '../../errors/error.js';
import { expectAnyBytes, expectBytes, fromHex } from '../encoding/bytes.js';

/** The errors of the OPRF and its group. */
export type OprfError =
  /** An element is not canonically encoded, or is the identity where that is not allowed. */
  | { readonly code: 'OPRF_BAD_ELEMENT' }
  /** A scalar is not in [0, order), or is 0 where that is not allowed. */
  | { readonly code: 'OPRF_BAD_SCALAR' }
  /** An argument has the wrong number of items, or names an invalid or repeated holder. */
  | { readonly code: 'OPRF_BAD_SHAPE'; readonly argument: string };

/** Throws an {@link OprfError}. */
export function refuse(detail: OprfError): never {
  throw new ConcordatError<OprfError>(detail, messageOf(detail));
}

/** The length of an encoded element or scalar, in bytes. */
export const ELEMENT_LENGTH = 32;
/** The length of a weight for {@link Ristretto.weightedSum}, in bytes. */
export const WEIGHT_LENGTH = 16;
/** The maximum number of elements in a batch. RFC 9497 numbers a proof's elements in two bytes. */
const MAX_ELEMENTS = 0xffff;
/**
 * The field of scalars.
 * @internal
 */
export const Scalars = ristretto255.Point.Fn;
/** The order of the group, a prime a little above 2^252. */
export const ORDER: bigint = Scalars.ORDER;
/** Scalars of a magnitude below this count as small in {@link Ristretto.sum}. */
export const SMALL_SCALAR = 2 ** 16;
/** The generator G (RFC 9496 §4). */
export const GENERATOR = fromHex('e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76');

/**
 * A backend for the group ristretto255 (RFC 9496). Elements are passed in their 32-byte encoding, and scalars
 * are integers in [0, {@link ORDER}). The arithmetic accepts and returns the identity, which is 32 zeros. All
 * backends return the same bytes and throw the same {@link OprfError}.
 *
 * Operations on secret scalars use the backend's constant-time multiplication, but are not constant-time as a
 * whole, since scalars are bigints. Copies in libsodium's memory may not be erased.
 */
export interface Ristretto {
  /** The name of the implementation. */
  readonly name: 'noble' | 'sodium';
  /** The reason why libsodium is not used. Present only if it was tried and failed. */
  readonly fallback?: string;
  /**
   * Whether this is the canonical encoding of an element other than the identity: RFC 9497's
   * DeserializeElement. Never throws.
   */
  isElement(bytes: Uint8Array): boolean;
  /** The element derived from 64 uniform bytes (RFC 9496 §4.3.4). */
  fromUniform(bytes: Uint8Array): Uint8Array;
  /** scalar·element. The scalar may be secret. */
  multiply(scalar: bigint, element: Uint8Array): Uint8Array;
  /** scalar·G. The scalar may be secret. */
  multiplyBase(scalar: bigint): Uint8Array;
  /** a + b. */
  add(a: Uint8Array, b: Uint8Array): Uint8Array;
  /**
   * Σ scalars[i]·elements[i]. The scalars must be public, because the running time depends on them: it is
   * shorter if all are small or the negatives of small ones.
   */
  sum(scalars: readonly bigint[], elements: readonly Uint8Array[]): Uint8Array;
  /** Σ weights[i]·elements[i], for weights of 16 bytes each, little-endian. They may be secret. */
  weightedSum(weights: readonly Uint8Array[], elements: readonly Uint8Array[]): Uint8Array;
  /** elements[i] + scalars[i]·base for each i. The scalars may be secret. */
  addMultiples(elements: readonly Uint8Array[], scalars: readonly bigint[], base: Uint8Array): Uint8Array[];
}

/** Returns `scalar` if it is a bigint in [`min`, order). */
export const expectScalar = (scalar: bigint, min = 0n): bigint =>
  typeof scalar === 'bigint' && scalar >= min && scalar < ORDER
    ? scalar
    : refuse({ code: 'OPRF_BAD_SCALAR' });

/** Checks that there is one valid scalar per element. */
export function expectTerms(scalars: readonly bigint[], elements: readonly Uint8Array[]): void {
  if (expectList(scalars, 'scalars', MAX_ELEMENTS).length !== expectList(elements, 'elements').length) {
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'scalars' });
  }
  for (const scalar of scalars) expectScalar(scalar);
}

/** Checks that there is one valid weight per element. */
export function expectWeights(weights: readonly Uint8Array[], elements: readonly Uint8Array[]): void {
  if (expectList(weights, 'weights', MAX_ELEMENTS).length !== expectList(elements, 'elements').length) {
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'weights' });
  }
  for (const weight of weights) expectBytes(weight, WEIGHT_LENGTH, 'weight');
}

/** Whether an encoded element is the identity. */
export const isIdentity = (element: Uint8Array): boolean => element.every((byte) => byte === 0);

/**
 * Encodes a scalar in 32 bytes, little-endian.
 * @throws {@link OprfError} `OPRF_BAD_SCALAR`
 */
export function encodeScalar(scalar: bigint): Uint8Array {
  expectScalar(scalar);
  // Avoids going through hexadecimal text, whose parsing branches on each digit. That matters because a
  // secret share is encoded again for every element that it evaluates.
  const view = new DataView(new ArrayBuffer(ELEMENT_LENGTH));
  for (let at = 0; at < ELEMENT_LENGTH; at += 8) view.setBigUint64(at, scalar >> BigInt(8 * at), true);
  return new Uint8Array(view.buffer);
}

/**
 * Decodes a scalar from 32 bytes, little-endian.
 * @throws {@link OprfError} `OPRF_BAD_SCALAR` if it is not reduced
 */
export const decodeScalar = (bytes: Uint8Array): bigint =>
  expectScalar(bytesToNumberLE(expectBytes(bytes, ELEMENT_LENGTH, 'scalar')));

/** A uniform scalar from 64 uniform bytes. */
export const scalarFromUniform = (bytes: Uint8Array): bigint =>
  bytesToNumberLE(expectBytes(bytes, 64, 'bytes')) % ORDER;

/** Splits 1 to {@link MAX_ELEMENTS} concatenated 32-byte items into views. */
export function unpack(packed: Uint8Array, argument: string): Uint8Array[] {
  const length = expectAnyBytes(packed, argument).length / ELEMENT_LENGTH;
  if (!Number.isInteger(length) || length < 1 || length > MAX_ELEMENTS) {
    refuse({ code: 'OPRF_BAD_SHAPE', argument });
  }
  return Array.from({ length }, (_, i) => packed.subarray(ELEMENT_LENGTH * i, ELEMENT_LENGTH * (i + 1)));
}
