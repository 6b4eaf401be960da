/**
 * Proofs of discrete logarithm equality (DLEQ) over ristretto255, after Chaum and Pedersen ("Wallet Databases
 * with Observers", CRYPTO 1992), made non-interactive by the Fiat-Shamir transform. The nonce is derived from
 * the secret and the statement. Unlike the proofs of RFC 9497, these are bound to a context. The file also
 * has the hashes that the DKG uses.
 */

import { joinBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { hash, keyedHash } from '../../crypto/hashes/hash.js';
import {
  decodeScalar,
  encodeScalar,
  GENERATOR,
  type Ristretto,
  Scalars,
  scalarFromUniform,
} from '../../crypto/oprf/ristretto.js';
import { unlessRefused } from '../../errors/error.js';

/** Hashes `parts` in the DKG's domain. The label separates the purposes. */
export const dkgHash = (label: string, ...parts: Uint8Array[]): Uint8Array =>
  hash('tag-key', utf8(label), ...parts);

/** Derives a uniform scalar from a 32-byte key, a label and further inputs. */
export const deriveScalar = (key: Uint8Array, label: string, ...parts: Uint8Array[]): bigint =>
  scalarFromUniform(
    joinBytes([0, 1].map((half) => keyedHash('tag-key', key, utf8(label), Uint8Array.of(half), ...parts))),
  );

/** Decodes a 32-byte scalar. Returns null if the encoding is not canonical. */
export const scalarOrNull = (bytes: Uint8Array): bigint | null => unlessRefused(() => decodeScalar(bytes));

/**
 * Multiplies the generator and each of `bases` by `secret`. Returns the products (`images`) and a 64-byte
 * proof that one known secret gives them all. Without bases this is a Schnorr proof of knowledge, and with
 * one base a DLEQ proof.
 * @param context 32 bytes to which the proof is bound
 */
export function proveDleq(
  group: Ristretto,
  context: Uint8Array,
  secret: bigint,
  bases: readonly Uint8Array[],
): { images: Uint8Array[]; proof: Uint8Array } {
  const times = (scalar: bigint) => [GENERATOR, ...bases].map((base) => group.multiply(scalar, base));
  const nonce = deriveScalar(encodeScalar(secret), 'nonce', context, ...bases);
  const images = times(secret);
  const challenge = deriveScalar(context, 'challenge', ...bases, ...images, ...times(nonce));
  const response = Scalars.sub(nonce, Scalars.mul(challenge, secret));
  return { images, proof: joinBytes([challenge, response].map(encodeScalar)) };
}

/**
 * Verifies a proof from {@link proveDleq}. The bases must be group elements; the images and the proof may be
 * any bytes.
 */
export function verifyDleq(
  group: Ristretto,
  context: Uint8Array,
  bases: readonly Uint8Array[],
  images: readonly Uint8Array[],
  proof: Uint8Array,
): boolean {
  const challenge = scalarOrNull(proof.subarray(0, 32));
  const response = scalarOrNull(proof.subarray(32));
  if (challenge === null || response === null || !images.every((image) => group.isElement(image))) {
    return false;
  }
  const announced = [GENERATOR, ...bases].map((base, i) =>
    group.sum([response, challenge], [base, images[i]!]),
  );
  return challenge === deriveScalar(context, 'challenge', ...bases, ...images, ...announced);
}
