import { mulAddUnsafe } from '@noble/curves/abstract/curve.js';
import type { EdwardsPoint } from '@noble/curves/abstract/edwards.js';
import { ed25519, ed25519_hasher } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { ConcordatError } from '../../errors/error.js';
import {
  concatBytes,
  equalBytes,
  eraseBytes,
  expectAnyBytes,
  expectBytes,
  isBytes,
  utf8,
} from '../encoding/bytes.js';

/** The length of a proof `pi` in bytes: Gamma (32), c (16) and s (32). RFC 9381 §5.5, ptLen + cLen + qLen. */
export const PROOF_LENGTH = 80;
/** The length of an output `beta` in bytes, one SHA-512 digest. RFC 9381 §5.5, hLen. */
export const OUTPUT_LENGTH = 64;

/** The error of {@link Vrf.proofToHash} for a malformed proof. */
export type VrfError = {
  /** The VRF proof is malformed. */
  readonly code: 'VRF_PROOF_INVALID';
  readonly reason: 'not 80 bytes' | 'Gamma is not a point' | 's is not below q';
};

/**
 * A verifiable random function: ECVRF of RFC 9381 on edwards25519. Only the holder of the secret key can
 * compute the output `beta` for an input `alpha`, and anybody can check it with the proof `pi`.
 *
 * Each key and input have exactly one output, even for a malicious key, because keys are always validated
 * (§5.4.5, full uniqueness). Outputs are collision resistant, and pseudorandom to anyone without the key.
 *
 * Proofs are not unique, so compare outputs and never proofs. The outputs of a key that was chosen after the
 * input became known are not unpredictable.
 *
 * Proving is not constant-time. The scalars x and k go through noble's constant-time multiplication, but they
 * are bigints, and noble blinds a scalar only for the base point, so x·H and k·H are unblinded. Precise
 * timing may leak information about the key. Bytes derived from the key are erased after proving, but the
 * bigints cannot be.
 *
 * Never sign with Ed25519 under the same secret key. A signature on the 32-byte encoding of an input's point
 * would reuse the proof's nonce with another challenge, which reveals the key.
 */
export interface Vrf {
  /** The ciphersuite's name in RFC 9381 §5.5. */
  readonly suite: string;
  /**
   * Derives the public key of a secret key. Both are 32 bytes, as in RFC 8032 §5.1.5.
   * @throws `BytesError` if the secret key is not 32 bytes.
   */
  publicKey(secretKey: Uint8Array): Uint8Array;
  /**
   * Creates the proof for `alpha`, {@link PROOF_LENGTH} bytes, deterministically (§5.1).
   * @throws `BytesError` if the secret key is not 32 bytes or `alpha` is not bytes.
   */
  prove(secretKey: Uint8Array, alpha: Uint8Array): Uint8Array;
  /**
   * Verifies a proof (§5.3, with validate_key). Returns the output, {@link OUTPUT_LENGTH} bytes, or `null` if
   * the key, input or proof is invalid. Accepts untrusted arguments and never throws.
   */
  verify(publicKey: Uint8Array, alpha: Uint8Array, proof: Uint8Array): Uint8Array | null;
  /**
   * Returns the output of a proof, {@link OUTPUT_LENGTH} bytes, WITHOUT verifying it (§5.2). Use it only for
   * your own proofs and for those already verified.
   * @throws {@link VrfError} `VRF_PROOF_INVALID`.
   */
  proofToHash(proof: Uint8Array): Uint8Array;
}

const { Point } = ed25519;
const { Fn } = Point;

/**
 * An expanded secret key (RFC 8032 §5.1.5): `head` holds the scalar x, and `prefix` is the key for nonces.
 */
type ExtendedKey = ReturnType<typeof ed25519.utils.getExtendedPublicKey>;

interface Proof {
  readonly gamma: EdwardsPoint;
  readonly c: bigint;
  readonly s: bigint;
}

/**
 * §5.5 string_to_point, as in RFC 8032 §5.1.3. It rejects y ≥ p, and x = 0 with the sign bit set; ZIP-215
 * would accept both.
 */
function stringToPoint(string: Uint8Array): EdwardsPoint | undefined {
  try {
    return Point.fromBytes(string, false);
  } catch {
    return undefined;
  }
}

/**
 * §5.4.4 ECVRF_decode_proof. Without the range check on s, replacing s with s + q would give a second valid
 * proof.
 */
function decodeProof(pi: Uint8Array): Proof | VrfError {
  if (!isBytes(pi) || pi.length !== PROOF_LENGTH) {
    return { code: 'VRF_PROOF_INVALID', reason: 'not 80 bytes' };
  }
  const gamma = stringToPoint(pi.subarray(0, 32));
  if (!gamma) return { code: 'VRF_PROOF_INVALID', reason: 'Gamma is not a point' };
  const c = bytesToNumberLE(pi.subarray(32, 48));
  const s = bytesToNumberLE(pi.subarray(48, 80));
  if (s >= Fn.ORDER) return { code: 'VRF_PROOF_INVALID', reason: 's is not below q' };
  return { gamma, c, s };
}

/** §5.5: the suite_string. */
const SUITE = 0x04;

const ENCODING_DST = concatBytes(utf8('ECVRF_edwards25519_XMD:SHA-512_ELL2_NU_'), Uint8Array.of(SUITE));

/** §5.4.1.2: encodes an input to the curve by RFC 9380, without retries that depend on the input. */
const encodeToCurve = (salt: Uint8Array, alpha: Uint8Array): EdwardsPoint =>
  ed25519_hasher.encodeToCurve(concatBytes(salt, alpha), { DST: ENCODING_DST });

/** §5.4.3: the first cLen = 16 bytes of a hash over all five points, the public key first. */
const challenge = (...points: Uint8Array[]): Uint8Array =>
  sha512(concatBytes(Uint8Array.of(SUITE, 0x02), ...points, Uint8Array.of(0x00))).slice(0, 16);

/** §5.2 steps 4 to 6. The cofactor removes the small-order part a prover may have added to Gamma. */
const output = (gamma: EdwardsPoint): Uint8Array =>
  sha512(concatBytes(Uint8Array.of(SUITE, 0x03), gamma.clearCofactor().toBytes(), Uint8Array.of(0x00)));

/** §5.4.2.2: the nonce is bound to key and input, so that no two challenges ever share one. */
const nonce = (prefix: Uint8Array, hString: Uint8Array): bigint => {
  const input = concatBytes(prefix, hString);
  const wide = sha512(input);
  const k = Fn.create(bytesToNumberLE(wide));
  eraseBytes(input, wide);
  return k;
};

/** §5.1 ECVRF_prove. */
const proofOf = (
  { scalar: x, prefix, pointBytes: publicKey }: ExtendedKey,
  alpha: Uint8Array,
): Uint8Array => {
  const h = encodeToCurve(publicKey, alpha);
  const hString = h.toBytes();
  const gamma = h.multiply(x);
  const k = nonce(prefix, hString);
  const u = Point.BASE.multiply(k).toBytes();
  const v = h.multiply(k).toBytes();
  const cString = challenge(publicKey, hString, gamma.toBytes(), u, v);
  const s = Fn.create(k + bytesToNumberLE(cString) * x);
  return concatBytes(gamma.toBytes(), cString, numberToBytesLE(s, 32));
};

/** ECVRF-EDWARDS25519-SHA512-ELL2, the suite that RFC 9381 recommends. */
export const ell2: Vrf = {
  suite: 'ECVRF-EDWARDS25519-SHA512-ELL2',

  publicKey(secretKey) {
    return ed25519.getPublicKey(expectBytes(secretKey, 32, 'secretKey'));
  },

  prove(secretKey, alpha) {
    expectBytes(secretKey, 32, 'secretKey');
    expectAnyBytes(alpha, 'alpha');
    const key = ed25519.utils.getExtendedPublicKey(secretKey);
    try {
      return proofOf(key, alpha);
    } finally {
      eraseBytes(key.head, key.prefix);
    }
  },

  verify(publicKey, alpha, pi) {
    if (!isBytes(publicKey) || !isBytes(alpha)) return null;
    const y = stringToPoint(publicKey);
    // §5.4.5: under a key of small order every input could be given several outputs, or the same one for all.
    if (!y || y.isSmallOrder()) return null;
    const proof = decodeProof(pi);
    if ('code' in proof) return null;
    const { gamma, c, s } = proof;
    const h = encodeToCurve(publicKey, alpha);
    // All scalars here are public, so the faster variable-time multiplications are safe.
    const u = Point.BASE.multiplyUnsafe(s).subtract(y.multiplyUnsafe(c));
    const v = mulAddUnsafe(Point, [h, gamma.negate()], [s, c]);
    const expected = challenge(publicKey, h.toBytes(), gamma.toBytes(), u.toBytes(), v.toBytes());
    return equalBytes(expected, pi.subarray(32, 48)) ? output(gamma) : null;
  },

  proofToHash(pi) {
    const proof = decodeProof(pi);
    if ('code' in proof) {
      throw new ConcordatError<VrfError>(proof, `VRF proof refused: ${JSON.stringify(proof)}`);
    }
    return output(proof.gamma);
  },
};
