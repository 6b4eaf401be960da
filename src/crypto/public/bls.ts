import { hkdfModR } from 'micro-key-producer/bls.js';
import * as core from '../bls/core.js';
import { singleSignatures } from '../bls/single.js';
import { eraseBytes, expectAnyBytes } from '../encoding/bytes.js';
import { expectRandom } from '../keys/entropy.js';
import { hash } from './hash.js';
import { randomBytes } from './random.js';

export { type Committee, type CommitteeOptions, createCommittee } from './committee.js';

/**
 * A BLS key pair with its proof of possession. Publish `publicKey` and `possession`, and never the whole
 * object.
 * @stable
 */
export interface KeyPair {
  /** The secret key, 32 bytes. */
  readonly secretKey: Uint8Array;
  /** The public key, 48 bytes. */
  readonly publicKey: Uint8Array;
  /** The proof of possession, 96 bytes. It shows that whoever made the public key knows its secret key. */
  readonly possession: Uint8Array;
}

const expectSecretKey = (secretKey: Uint8Array): Uint8Array =>
  expectRandom(core.expectSecretKey(secretKey), 'secretKey');

/**
 * Generates a key pair with KeyGen of draft-irtf-cfrg-bls-signature §2.3, with the salt that EIP-2333 uses.
 * @param seed at least 32 secret random bytes, if the same pair must be derived again. Defaults to fresh
 * randomness.
 * @throws `RANDOMNESS_DEGENERATE` for a seed that is too short, constant or a simple pattern.
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 *
 * const { secretKey, publicKey, possession } = bls.generateKeyPair();
 * // Keep `secretKey` to yourself, and publish the other two.
 * console.log(secretKey.length, publicKey.length, possession.length); // 32 48 96
 * ```
 * @stable
 */
export function generateKeyPair(seed?: Uint8Array): KeyPair {
  if (seed !== undefined) return keyPairOf(hkdfModR(expectRandom(seed, 'seed')));
  const fresh = randomBytes(32);
  const secretKey = hkdfModR(fresh);
  eraseBytes(fresh);
  return keyPairOf(secretKey);
}

function keyPairOf(secretKey: Uint8Array): KeyPair {
  expectSecretKey(secretKey);
  return { secretKey, publicKey: core.publicKeyOf(secretKey), possession: core.provePossession(secretKey) };
}

/**
 * Signs a message for one purpose. The result is the standard signature on `hash(domain, message)`, so it is
 * valid in no other domain, as no committee's vote, and as none of Concordat's own statements.
 *
 * Without the optional package `@chainsafe/blst`, it computes in JavaScript and is not constant-time.
 * @param domain 1 to 255 bytes in UTF-8, unique to your application and purpose
 * @returns 96 bytes
 * @throws `BLS_SECRET_KEY_INVALID`, `RANDOMNESS_DEGENERATE` or `DOMAIN_INVALID`.
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 *
 * const { secretKey } = bls.generateKeyPair();
 * const message = new TextEncoder().encode('payment 4711: 12.50 EUR');
 * const signature = bls.sign(secretKey, 'example.org/payments/1', message);
 * console.log(signature.length); // 96
 * ```
 * @stable
 */
export function sign(secretKey: Uint8Array, domain: string, message: Uint8Array): Uint8Array {
  const digest = hash(domain, expectAnyBytes(message, 'message'));
  return singleSignatures().sign(expectSecretKey(secretKey), digest);
}

/**
 * Verifies a signature from {@link sign}. Returns false for a malformed key or signature.
 * @throws `DOMAIN_INVALID`, or `BYTES_NOT_BYTES` for the message.
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 *
 * const { secretKey, publicKey } = bls.generateKeyPair();
 * const message = new TextEncoder().encode('payment 4711: 12.50 EUR');
 * const signature = bls.sign(secretKey, 'example.org/payments/1', message);
 *
 * // The verifier must already know that `publicKey` is the signer's.
 * console.log(bls.verify(publicKey, 'example.org/payments/1', message, signature)); // true
 * console.log(bls.verify(publicKey, 'example.org/refunds/1', message, signature)); // false
 * ```
 * @stable
 */
export function verify(
  publicKey: Uint8Array,
  domain: string,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  const digest = hash(domain, expectAnyBytes(message, 'message'));
  return singleSignatures().verify(publicKey, digest, signature);
}
