import { eraseBytes, utf8 } from '../encoding/bytes.js';
import { keyedHash } from '../hashes/hash.js';
import type { BankSecrets } from './keys.js';

/**
 * The supported schemes: ML-DSA-65 (FIPS 204) and SLH-DSA-SHA2-128s (FIPS 205). Both sign without pre-hashing
 * and with an empty context.
 */
export const POST_QUANTUM_NAMES = ['ml-dsa-65', 'slh-dsa-128s'] as const;
/** One of {@link POST_QUANTUM_NAMES}. */
export type PostQuantumName = (typeof POST_QUANTUM_NAMES)[number];

/** The lengths in bytes of each scheme's seed, public key and signature. */
export const POST_QUANTUM_SIZES = {
  'ml-dsa-65': { seed: 32, key: 1952, signature: 3309 },
  'slh-dsa-128s': { seed: 48, key: 32, signature: 7856 },
} as const;

/** A post-quantum signature scheme. */
export interface PostQuantumScheme {
  /** The name of the scheme. */
  readonly name: PostQuantumName;
  /** Derives a key pair from a seed, as the standard specifies. The caller should erase the secret key. */
  keygen(seed: Uint8Array): Readonly<Record<'publicKey' | 'secretKey', Uint8Array>>;
  /** Signs in this thread, which takes seconds with SLH-DSA. */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /** Verifies a signature. Returns false for malformed arguments and never throws. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
}

/** An implementation of one of the schemes, with the interface of the package `@noble/post-quantum`. */
export interface PostQuantumImplementation {
  /** The lengths of its keys in bytes. */
  readonly lengths: { readonly publicKey?: number };
  /** Returns whether a signature is valid. */
  verify(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean;
}

/** The part of a scheme that verifies. */
export type PostQuantumVerifier = Pick<PostQuantumScheme, 'name' | 'verify'>;

/** Adapts an implementation of the named scheme. It checks the lengths, because the implementation throws on wrong ones. */
export function postQuantumVerifier(
  name: PostQuantumName,
  implementation: PostQuantumImplementation,
): PostQuantumVerifier {
  const sizes = POST_QUANTUM_SIZES[name];
  return {
    name,
    verify: (key, message, signature) =>
      key.length === sizes.key &&
      signature.length === sizes.signature &&
      implementation.verify(signature, message, key),
  };
}

/**
 * Derives the seed of a bank's post-quantum key, which the caller should erase. The seed depends only on the
 * vault key, which has no public key and its own hardened derivation path. So a quantum attacker who recovers
 * the bank's other four secret keys from their public keys learns nothing about the seed.
 */
export function postQuantumSeed(secrets: BankSecrets, name: PostQuantumName): Uint8Array {
  const seed = new Uint8Array(POST_QUANTUM_SIZES[name].seed);
  for (let at = 0; at < seed.length; at += 32) {
    const block = secrets.use('vault', (key) =>
      keyedHash('post-quantum-seed', key, utf8(name), Uint8Array.of(at)),
    );
    seed.set(block.subarray(0, seed.length - at), at);
    eraseBytes(block);
  }
  return seed;
}
