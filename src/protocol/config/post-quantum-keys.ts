import { equalBytes, eraseBytes, toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { bytes, oneOf, struct } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { BankPublicKeys, BankSecrets } from '../../crypto/keys/keys.js';
import type { PostQuantumVerifier } from '../../crypto/keys/post-quantum.js';
import {
  POST_QUANTUM_NAMES,
  POST_QUANTUM_SIZES,
  type PostQuantumName,
  type PostQuantumScheme,
  postQuantumSeed,
} from '../../crypto/keys/post-quantum.js';

/**
 * A bank's post-quantum key for co-signing seals. The bank's Ed25519 key signs it as part of the manifest,
 * and it signs the bank's classical keys in turn.
 */
export interface PostQuantumKey {
  /** The signature scheme, which is the same for all banks of a manifest. */
  readonly scheme: PostQuantumName;
  /** The public key: 1,952 bytes with ML-DSA, 32 with SLH-DSA. */
  readonly key: Uint8Array;
  /** The signature by `key` over the bank's name and all its public keys: 3,309 or 7,856 bytes. */
  readonly crossSignature: Uint8Array;
}

/** A bank's name and public keys. */
export interface KeyOwner extends BankPublicKeys {
  /** The bank's name. */
  readonly id: string;
  /** The bank's post-quantum key. Omitted if seals are not co-signed. */
  readonly postQuantum?: PostQuantumKey | undefined;
}

/** The error for a post-quantum key that did not sign its bank's classical keys. */
export interface CrossSignatureError {
  /** The error code. */
  readonly code: 'CROSS_SIGNATURE_INVALID';
  /** The bank's name. */
  readonly bank: string;
}

/**
 * The codec of a post-quantum key. It only bounds the lengths; {@link postQuantumFault} checks that they are
 * exactly those of the scheme.
 */
export const postQuantumKeyCodec = struct<PostQuantumKey>({
  scheme: oneOf(POST_QUANTUM_NAMES),
  key: bytes(POST_QUANTUM_SIZES['ml-dsa-65'].key, 'post-quantum key'),
  crossSignature: bytes(POST_QUANTUM_SIZES['slh-dsa-128s'].signature, 'cross-signature'),
});

/** Returns the post-quantum scheme of these banks, or null if they do not co-sign. */
export const schemeOf = (banks: readonly Pick<KeyOwner, 'id' | 'postQuantum'>[]): PostQuantumName | null =>
  banks.find((bank) => bank.postQuantum)?.postQuantum?.scheme ?? null;

/**
 * Describes a missing, malformed or duplicate post-quantum key, or returns null. It verifies no signatures.
 */
export function postQuantumFault(banks: readonly KeyOwner[]): string | null {
  const scheme = schemeOf(banks);
  if (!scheme) return null;
  const sizes = POST_QUANTUM_SIZES[scheme];
  const seen = new Set<string>();
  for (const { id, postQuantum: own } of banks) {
    if (own?.scheme !== scheme)
      return `${id} has no key of ${scheme}, as another bank has: all need one, or none`;
    if (own.key.length !== sizes?.key || own.crossSignature.length !== sizes.signature)
      return `the post-quantum key of ${id} has the wrong length for ${scheme}`;
    if (seen.has(toHex(own.key))) return `${id} has the same post-quantum key as another bank`;
    seen.add(toHex(own.key));
  }
  return null;
}

const ownerDigest = (owner: KeyOwner, scheme: PostQuantumName, key: Uint8Array): Uint8Array =>
  hash(
    'post-quantum-key',
    utf8(owner.id),
    owner.bls,
    owner.identity,
    owner.vrf,
    owner.x25519,
    utf8(scheme),
    key,
  );

/**
 * Derives the key that a bank publishes as `postQuantum` with its other keys. The same secrets give the same
 * key.
 */
export function postQuantumKey(
  owner: KeyOwner,
  secrets: BankSecrets,
  scheme: PostQuantumScheme,
): PostQuantumKey {
  const seed = postQuantumSeed(secrets, scheme.name);
  const { publicKey: key, secretKey } = scheme.keygen(seed);
  try {
    return {
      scheme: scheme.name,
      key,
      crossSignature: scheme.sign(secretKey, ownerDigest(owner, scheme.name, key)),
    };
  } finally {
    eraseBytes(seed, secretKey);
  }
}

/**
 * Verifies that each bank's post-quantum key signed its name and classical keys. Decoding a manifest skips
 * this check, because it needs an optional package.
 * @throws {@link CrossSignatureError}
 */
export function checkCrossSignatures(banks: readonly KeyOwner[], scheme: PostQuantumVerifier): void {
  for (const bank of banks) {
    const own = bank.postQuantum;
    if (
      own?.scheme !== scheme.name ||
      !scheme.verify(own.key, ownerDigest(bank, own.scheme, own.key), own.crossSignature)
    )
      throw new ConcordatError<CrossSignatureError>(
        { code: 'CROSS_SIGNATURE_INVALID', bank: bank.id },
        `no key of ${scheme.name} has signed the classical keys of ${bank.id}`,
      );
  }
}

/** Whether two post-quantum keys are equal or both absent. */
export const isSameKey = (a?: PostQuantumKey, b?: PostQuantumKey): boolean =>
  a && b ? a.scheme === b.scheme && equalBytes(a.key, b.key) : a === b;
