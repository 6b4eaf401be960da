import { joinBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { hash, keyedHash } from '../../../crypto/hashes/hash.js';
import {
  decodeScalar,
  encodeScalar,
  GENERATOR,
  type Ristretto,
  Scalars,
  scalarFromUniform,
} from '../../../crypto/oprf/ristretto.js';

/** A digest in the domain of this room, for the purpose that the label names. */
export const dkgHash = (label: string, ...parts: Uint8Array[]): Uint8Array =>
  hash('tag-key', utf8(label), ...parts);

/** A uniform scalar that is a function of 32 bytes, a label and these parts. */
export const deriveScalar = (key: Uint8Array, label: string, ...parts: Uint8Array[]): bigint =>
  scalarFromUniform(
    joinBytes([0, 1].map((half) => keyedHash('tag-key', key, utf8(label), Uint8Array.of(half), ...parts))),
  );

/** The scalar of 32 bytes; null where they are not its one encoding. */
export const scalarOrNull = (bytes: Uint8Array): bigint | null => unlessRefused(() => decodeScalar(bytes));

/**
 * secret·G and secret times each further base, with 64 bytes that prove knowledge of one secret behind all: Schnorr's proof without
 * a further base, Chaum and Pedersen's with one. Unlike the proofs of RFC 9497 it holds in one context (32 bytes) only.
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

/** Whether such a proof holds. The bases are elements; images and proof may be any bytes. */
export function verifyDleq(
  group: Ristretto,
  context: Uint8Array,
  bases: readonly Uint8Array[],
  images: readonly Uint8Array[],
  proof: Uint8Array,
): boolean {
  const [challenge, response] = [scalarOrNull(proof.subarray(0, 32)), scalarOrNull(proof.subarray(32))];
  if (challenge === null || response === null || !images.every((image) => group.isElement(image)))
    return false;
  const announced = [GENERATOR, ...bases].map((base, i) =>
    group.sum([response, challenge], [base, images[i]!]),
  );
  return challenge === deriveScalar(context, 'challenge', ...bases, ...images, ...announced);
}
