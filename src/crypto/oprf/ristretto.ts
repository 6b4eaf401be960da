import { ristretto255 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE } from '@noble/curves/utils.js';
import { expectList } from '../encoding/argument.js';
import { expectAnyBytes, expectBytes, fromHex } from '../encoding/bytes.js';
import { ConcordatError, messageOf } from '../encoding/error.js';

/** Why the group or the function refuses what it is given. */
export type OprfError =
  /** No canonical encoding of an element, or the identity where that is not allowed. */
  | { readonly code: 'OPRF_BAD_ELEMENT' }
  /** No integer from 0 below the order, or 0 where that is not allowed. */
  | { readonly code: 'OPRF_BAD_SCALAR' }
  /** Too many or too few of something, or a holder that is named twice. */
  | { readonly code: 'OPRF_BAD_SHAPE'; readonly argument: string };

/** Throws an {@link OprfError}. */
export function refuse(detail: OprfError): never {
  throw new ConcordatError<OprfError>(detail, messageOf(detail));
}

/** Bytes of an element, and of a scalar. */
export const ELEMENT_LENGTH = 32;
/** Bytes of a weight. */
export const WEIGHT_LENGTH = 16;
/** Elements that are taken together at most: RFC 9497 numbers those of a proof in two bytes. */
export const MAX_ELEMENTS = 0xffff;
/** The field of scalars. */
export const Scalars = ristretto255.Point.Fn;
/** The order of the group, a prime a little above 2^252. */
export const ORDER: bigint = Scalars.ORDER;
/** G (RFC 9496 §4). */
export const GENERATOR = fromHex('e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76');

/**
 * The group ristretto255 (RFC 9496). Elements are their 32 bytes; scalars are integers from 0 below {@link ORDER}. The arithmetic
 * takes and gives the identity, 32 zeros. All backends give the same bytes and throw the same {@link OprfError}.
 *
 * Operations whose scalars may be secret use the backend's constant-time multiplication. Not guaranteed: constant time as a
 * whole, since scalars come as bigints; that copies in libsodium's memory are erased.
 */
export interface Ristretto {
  /** Which backend this is. */
  readonly name: 'noble' | 'sodium';
  /** Why libsodium is not used, where it was tried. */
  readonly fallback?: string;
  /** Whether this is the canonical encoding of an element other than the identity: RFC 9497's DeserializeElement. Never throws. */
  isElement(bytes: Uint8Array): boolean;
  /** The element derived from 64 uniform bytes (RFC 9496 §4.3.4). */
  fromUniform(bytes: Uint8Array): Uint8Array;
  /** scalar·element. The scalar may be secret. */
  multiply(scalar: bigint, element: Uint8Array): Uint8Array;
  /** scalar·G. The scalar may be secret. */
  multiplyBase(scalar: bigint): Uint8Array;
  /** a + b. */
  add(a: Uint8Array, b: Uint8Array): Uint8Array;
  /** Σ scalars[i]·elements[i], for public scalars only, since the time depends on them: it is short for small ones and their negatives. */
  sum(scalars: readonly bigint[], elements: readonly Uint8Array[]): Uint8Array;
  /** Σ weights[i]·elements[i], for weights of 16 bytes each, little-endian. They may be secret. */
  weigh(weights: readonly Uint8Array[], elements: readonly Uint8Array[]): Uint8Array;
  /** elements[i] + scalars[i]·base for each i. The scalars may be secret. */
  shift(elements: readonly Uint8Array[], scalars: readonly bigint[], base: Uint8Array): Uint8Array[];
}

/** Returns a scalar that is one, and at least `least`. */
export const expectScalar = (scalar: bigint, least = 0n): bigint =>
  typeof scalar === 'bigint' && scalar >= least && scalar < ORDER
    ? scalar
    : refuse({ code: 'OPRF_BAD_SCALAR' });

/** Refuses anything but as many scalars as elements. */
export function expectTerms(scalars: readonly bigint[], elements: readonly Uint8Array[]): void {
  if (expectList(scalars, 'scalars', MAX_ELEMENTS).length !== expectList(elements, 'elements').length)
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'scalars' });
  for (const scalar of scalars) expectScalar(scalar);
}

/** Refuses anything but as many weights as elements. */
export function expectWeights(weights: readonly Uint8Array[], elements: readonly Uint8Array[]): void {
  if (expectList(weights, 'weights', MAX_ELEMENTS).length !== expectList(elements, 'elements').length)
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'weights' });
  for (const weight of weights) expectBytes(weight, WEIGHT_LENGTH, 'weight');
}

/** Whether 32 bytes are the identity's. */
export const isIdentity = (element: Uint8Array): boolean => element.every((byte) => byte === 0);

/**
 * The 32 bytes of a scalar, little-endian.
 * @throws {@link OprfError} `OPRF_BAD_SCALAR`
 */
export function encodeScalar(scalar: bigint): Uint8Array {
  expectScalar(scalar);
  // Not by way of hexadecimal text, whose reading branches on each digit: a share comes here once for every element.
  const view = new DataView(new ArrayBuffer(ELEMENT_LENGTH));
  for (let at = 0; at < ELEMENT_LENGTH; at += 8) view.setBigUint64(at, scalar >> BigInt(8 * at), true);
  return new Uint8Array(view.buffer);
}

/**
 * The scalar of these 32 bytes.
 * @throws {@link OprfError} `OPRF_BAD_SCALAR` for one that is not reduced
 */
export const decodeScalar = (bytes: Uint8Array): bigint =>
  expectScalar(bytesToNumberLE(expectBytes(bytes, ELEMENT_LENGTH, 'scalar')));

/** A uniform scalar from 64 uniform bytes. */
export const scalarFromUniform = (bytes: Uint8Array): bigint =>
  bytesToNumberLE(expectBytes(bytes, 64, 'bytes')) % ORDER;

/** Views of the 1 to {@link MAX_ELEMENTS} items of 32 bytes that stand in a row. */
export function unpack(packed: Uint8Array, argument: string): Uint8Array[] {
  const length = expectAnyBytes(packed, argument).length / ELEMENT_LENGTH;
  if (!Number.isInteger(length) || length < 1 || length > MAX_ELEMENTS)
    refuse({ code: 'OPRF_BAD_SHAPE', argument });
  return Array.from({ length }, (_, i) => packed.subarray(ELEMENT_LENGTH * i, ELEMENT_LENGTH * (i + 1)));
}
