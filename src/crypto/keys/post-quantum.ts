import { eraseBytes, utf8 } from '../encoding/bytes.js';
import { keyedHash } from '../hashes/hash.js';
import type { BankSecrets } from './keys.js';

/** ML-DSA-65 (FIPS 204), and SLH-DSA-SHA2-128s (FIPS 205): both pure, with an empty context. */
export const POST_QUANTUM_NAMES = ['ml-dsa-65', 'slh-dsa-128s'] as const;
/** One of {@link POST_QUANTUM_NAMES}. */
export type PostQuantumName = (typeof POST_QUANTUM_NAMES)[number];

/** Bytes, as the standards fix them. */
export const POST_QUANTUM_SIZES = {
  'ml-dsa-65': { seed: 32, key: 1952, signature: 3309 },
  'slh-dsa-128s': { seed: 48, key: 32, signature: 7856 },
} as const;

/** A post-quantum signature scheme. `loadPostQuantum` of `concordat/node` gives one. */
export interface PostQuantumScheme {
  /** Which it is. */
  readonly name: PostQuantumName;
  /** The standard's key pair of a seed. The secret key is the caller's to overwrite. */
  keygen(seed: Uint8Array): Readonly<Record<'publicKey' | 'secretKey', Uint8Array>>;
  /** Signs in this thread, which takes seconds with SLH-DSA. */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /** False for anything but a signature of this key on this message; never throws. */
  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
}

/**
 * The seed of a bank's key in a scheme, the caller's to overwrite. It comes from the vault alone, which has no public half and is a
 * hardened sibling of the other secrets: who computes all four of those from the manifest has nothing of it.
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
