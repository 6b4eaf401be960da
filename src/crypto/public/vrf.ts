import { expectAnyBytes, expectBytes } from '../encoding/bytes.js';
import { keyedHash } from '../hashes/hash.js';
import { expectRandom } from '../keys/entropy.js';
import { ell2 } from '../vrf/vrf.js';
import { randomBytes } from './random.js';

export { type Election, type ElectionOptions, startElection } from './election.js';

/**
 * A VRF key pair. Use it for nothing else: an Ed25519 signature under the same secret key can reveal that
 * key.
 * @stable
 */
export interface KeyPair {
  /** The secret key, 32 bytes. */
  readonly secretKey: Uint8Array;
  /** The public key, 32 bytes. */
  readonly publicKey: Uint8Array;
}

const expectSecretKey = (secretKey: Uint8Array): Uint8Array =>
  expectRandom(expectBytes(secretKey, 32, 'secretKey'), 'secretKey');

/**
 * Generates a key pair. The secret key is a hash of the seed, so one seed can also serve
 * `bls.generateKeyPair`.
 * @param seed at least 32 secret random bytes, if the same pair must be derived again. Defaults to fresh
 * randomness.
 * @throws `RANDOMNESS_DEGENERATE` for a seed that is too short, constant or a simple pattern.
 * @example
 * ```ts
 * import { vrf } from 'concordat/crypto';
 *
 * const { secretKey, publicKey } = vrf.generateKeyPair();
 * // Keep `secretKey` to yourself, and publish `publicKey` before any input is known.
 * console.log(secretKey.length, publicKey.length); // 32 32
 * ```
 * @stable
 */
export function generateKeyPair(seed?: Uint8Array): KeyPair {
  const secretKey =
    seed === undefined ? randomBytes(32) : keyedHash('application-vrf-key', expectRandom(seed, 'seed'));
  return { secretKey, publicKey: ell2.publicKey(expectSecretKey(secretKey)) };
}

/**
 * Computes the pseudorandom output for an input, and the proof that it is right (RFC 9381 §5.1). The input is
 * used as given, so if one key serves several purposes, pass `hash(domain, input)`. It is not constant-time.
 * @returns an output of 64 bytes and a proof of 80 bytes. Whoever has the proof can compute the output.
 * @throws `BYTES_WRONG_LENGTH`, or `RANDOMNESS_DEGENERATE` for a key that is constant or a simple pattern.
 * @example
 * ```ts
 * import { hash, vrf } from 'concordat/crypto';
 *
 * const { secretKey } = vrf.generateKeyPair();
 * const seed = crypto.getRandomValues(new Uint8Array(32)); // agreed after the key is fixed
 * const input = hash('example.org/audit-samples/1', seed);
 * const { output, proof } = vrf.prove(secretKey, input);
 * console.log(output.length, proof.length); // 64 80
 * ```
 * @stable
 */
export function prove(secretKey: Uint8Array, input: Uint8Array): { output: Uint8Array; proof: Uint8Array } {
  const proof = ell2.prove(expectSecretKey(secretKey), expectAnyBytes(input, 'input'));
  return { output: ell2.proofToHash(proof), proof };
}

/**
 * Verifies a proof (RFC 9381 §5.3) and returns its output, or null if the key or the proof is invalid.
 *
 * Even a malicious key has only one output for an input. It can have many proofs, so compare outputs and
 * never proofs. The output is unpredictable only if the key was fixed before the input was known.
 * @example
 * ```ts
 * import { hash, vrf } from 'concordat/crypto';
 *
 * const { secretKey, publicKey } = vrf.generateKeyPair();
 * const seed = crypto.getRandomValues(new Uint8Array(32)); // agreed after the key is fixed
 * const input = hash('example.org/audit-samples/1', seed);
 * const { proof } = vrf.prove(secretKey, input);
 *
 * // Use the output that `verify` returns, and never one that the prover sends.
 * console.log(vrf.verify(publicKey, input, proof)?.length); // 64
 * console.log(vrf.verify(vrf.generateKeyPair().publicKey, input, proof)); // null
 * ```
 * @stable
 */
export function verify(publicKey: Uint8Array, input: Uint8Array, proof: Uint8Array): Uint8Array | null {
  return ell2.verify(publicKey, expectAnyBytes(input, 'input'), proof);
}
