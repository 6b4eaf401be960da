// The core operations of draft-irtf-cfrg-bls-signature-05 on noble's curve, shared by both backends. Section
// numbers refer to that draft.
import type { WeierstrassPoint } from '@noble/curves/abstract/weierstrass.js';
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { ConcordatError } from '../../errors/error.js';
import { expectAnyBytes, isBytes, uint64 } from '../encoding/bytes.js';
import { hash } from '../hashes/hash.js';

/**
 * The reasons for rejecting a BLS key, proof of possession or signature. The details never contain a secret.
 */
export type BlsError =
  /** The secret key is not 32 bytes, is zero, or is not below the group order. */
  | { readonly code: 'BLS_SECRET_KEY_INVALID' }
  /** The public key is not 48 bytes, is not in the subgroup, or is the point at infinity. */
  | {
      readonly code: 'BLS_KEY_INVALID';
      readonly reason: 'length' | 'point' | 'infinity';
      readonly index?: number;
    }
  /** The proof of possession does not match the key. */
  | { readonly code: 'BLS_POSSESSION_NOT_PROVEN'; readonly index?: number }
  /** The signature at `index` is not a point of the subgroup. */
  | { readonly code: 'BLS_SIGNATURE_INVALID'; readonly index: number }
  /** There is nothing to aggregate. */
  | { readonly code: 'BLS_AGGREGATE_EMPTY' }
  /** No key has the index of the signer. */
  | { readonly code: 'BLS_SIGNER_UNKNOWN' };

/**
 * The domain separation tag for signatures on messages (§4.2.3). Every hash here passes its tag explicitly,
 * because noble defaults to the basic scheme, which is open to rogue-key attacks.
 */
export const SIGNATURE_DST = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';

/**
 * The domain separation tag for proofs of possession (§4.2.3). It differs from {@link SIGNATURE_DST}, so that
 * a signature cannot serve as a proof of possession or the reverse.
 */
export const POSSESSION_DST = 'BLS_POP_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';

const scheme = bls12_381.longSignatures;

/**
 * A point of G1, the group of public keys.
 * @internal
 */
export type PublicPoint = ReturnType<typeof scheme.getPublicKey>;
/**
 * A point of G2, the group of signatures and hashed messages.
 * @internal
 */
export type SignaturePoint = ReturnType<typeof scheme.sign>;

const isFinitePoint = (point: WeierstrassPoint<unknown>): boolean => !point.is0();

/**
 * Returns `secretKey` if it is a 32-byte big-endian scalar in [1, r). The check keeps the backends
 * consistent: noble would reduce a larger scalar modulo r, whereas blst rejects it.
 * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`, which does not reveal the value.
 */
export function expectSecretKey(secretKey: Uint8Array): Uint8Array {
  if (isBytes(secretKey) && secretKey.length === 32 && isBelowOrder(secretKey)) return secretKey;
  throw new ConcordatError<BlsError>(
    { code: 'BLS_SECRET_KEY_INVALID' },
    'a BLS secret key is 32 bytes, big-endian, above zero and below the order of the group',
  );
}

const ORDER = numberToBytesBE(bls12_381.fields.Fr.ORDER, 32);

/**
 * Whether 0 < scalar < r. Compares all bytes directly, because a bigint or string made from a secret cannot
 * be erased.
 */
function isBelowOrder(scalar: Uint8Array): boolean {
  let borrow = 0;
  let any = 0;
  for (let i = 31; i >= 0; i--) {
    borrow = (scalar[i]! - ORDER[i]! - borrow) >>> 31;
    any |= scalar[i]!;
  }
  return borrow === 1 && any !== 0;
}

const keyInvalid = (reason: 'length' | 'point' | 'infinity'): ConcordatError<BlsError> =>
  new ConcordatError<BlsError>({ code: 'BLS_KEY_INVALID', reason }, `invalid BLS public key: ${reason}`);

/**
 * KeyValidate (§2.5): decodes a compressed public key, and checks that it is on the curve, in the subgroup
 * and not infinity.
 *
 * The length is checked first, because the decoder would also accept the uncompressed form of the same key.
 * Infinity is rejected because it adds nothing to an aggregate, so its owner would count as a signer of
 * everything.
 * @param publicKey 48 bytes
 * @throws {@link BlsError} `BLS_KEY_INVALID`.
 * @internal
 */
export function decodePublicKey(publicKey: Uint8Array): PublicPoint {
  if (!isBytes(publicKey) || publicKey.length !== 48) throw keyInvalid('length');
  let point: PublicPoint;
  try {
    point = bls12_381.G1.Point.fromBytes(publicKey);
  } catch {
    throw keyInvalid('point');
  }
  if (!isFinitePoint(point)) throw keyInvalid('infinity');
  return point;
}

/**
 * Decodes a compressed signature. Returns null unless it is on the curve, in the subgroup and not infinity.
 * No secret key produces infinity, but it would pass the pairing check for keys that cancel out.
 * @param signature 96 bytes
 * @internal
 */
export function decodeSignature(signature: Uint8Array): SignaturePoint | null {
  try {
    const point = scheme.Signature.fromBytes(signature);
    return isFinitePoint(point) ? point : null;
  } catch {
    return null;
  }
}

/**
 * Hashes a message to G2 with the domain separation tag `dst` (RFC 9380, BLS12381G2_XMD:SHA-256_SSWU_RO_).
 * @internal
 */
export const hashToPoint = (message: Uint8Array, dst: string): SignaturePoint => scheme.hash(message, dst);

/**
 * CoreSign (§2.6). Not constant-time, because it uses bigints: a bank whose votes can be timed should sign
 * with blst. Both backends use this function for proofs of possession, of which there is one per key.
 * @returns 96 bytes
 * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
 */
export function coreSign(secretKey: Uint8Array, message: Uint8Array, dst: string): Uint8Array {
  const key = expectSecretKey(secretKey);
  return scheme.sign(hashToPoint(expectAnyBytes(message, 'message'), dst), key).toBytes();
}

/**
 * CoreVerify (§2.7) under a key from {@link decodePublicKey}, or a sum of such keys. Returns false if the key
 * is infinity or any argument is malformed. Never throws.
 * @internal
 */
export function coreVerify(
  key: PublicPoint,
  message: Uint8Array,
  signature: Uint8Array,
  dst: string,
): boolean {
  const point = decodeSignature(signature);
  if (point === null || !isFinitePoint(key) || !isBytes(message)) return false;
  return scheme.verify(point, hashToPoint(message, dst), key);
}

/**
 * SkToPk (§2.4): returns the 48-byte public key of a secret key.
 * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
 */
export function publicKeyOf(secretKey: Uint8Array): Uint8Array {
  return scheme.getPublicKey(expectSecretKey(secretKey)).toBytes();
}

/**
 * PopProve (§3.3.2): a signature on the public key itself, in its own domain.
 * @param publicKey the key of `secretKey`, if a faster backend has derived it
 * @returns 96 bytes
 * @throws {@link BlsError} `BLS_SECRET_KEY_INVALID`.
 */
export function provePossession(secretKey: Uint8Array, publicKey = publicKeyOf(secretKey)): Uint8Array {
  return coreSign(secretKey, publicKey, POSSESSION_DST);
}

/** Returns whether both arguments are arrays of the same length, which is not zero. */
export const haveSameLength = (a: unknown, b: unknown): boolean =>
  Array.isArray(a) && Array.isArray(b) && a.length > 0 && a.length === b.length;

/**
 * Decodes the signatures to aggregate with a backend's `decode`, which returns null for an invalid one.
 * @throws {@link BlsError} `BLS_AGGREGATE_EMPTY` or `BLS_SIGNATURE_INVALID`.
 */
export function decodeSignatures<Point>(
  signatures: readonly Uint8Array[],
  decode: (signature: Uint8Array) => Point | null,
): Point[] {
  if (!Array.isArray(signatures) || signatures.length === 0) {
    throw new ConcordatError<BlsError>({ code: 'BLS_AGGREGATE_EMPTY' }, 'no signatures to aggregate');
  }
  // `map` would skip the holes of a sparse array.
  return Array.from(signatures, (signature, index) => {
    const point = decode(signature);
    if (point !== null) return point;
    throw new ConcordatError<BlsError>(
      { code: 'BLS_SIGNATURE_INVALID', index },
      `signatures[${index}] is not a point of the subgroup`,
    );
  });
}

/**
 * Derives a 128-bit weight for each term from a hash of the whole batch. This is the small-exponents test of
 * Bellare, Garay and Rabin (1998), made deterministic with the Fiat-Shamir heuristic. A weight is from 1
 * to 2^128 − 1, because zero would omit its term.
 */
export function batchWeights(keys: readonly Uint8Array[], signatures: readonly Uint8Array[]): bigint[] {
  const seed = keys.reduce<Uint8Array>(
    (chained, key, i) => hash('batch', chained, key, signatures[i]!),
    new Uint8Array(),
  );
  return keys.map((_, i) => bytesToNumberBE(hash('batch', seed, uint64(i)).subarray(0, 16)) || 1n);
}
