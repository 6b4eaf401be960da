// Ed25519 by `node:crypto`, as a fast path for identity.ts. It is used only after a self-test.
import { ed25519 } from '@noble/curves/ed25519.js';
import { numberToBytesLE } from '@noble/curves/utils.js';
import { concatBytes, equalBytes, eraseBytes, fromHex, isBytes, toHex } from '../encoding/bytes.js';
import { type NodeCrypto, type NodeKey, nodeCrypto } from '../hashes/node-crypto.js';

/** The DER prefix of a 32-byte public key: RFC 8410 §4. */
const SPKI = fromHex('302a300506032b6570032100');
/** The DER prefix of a 32-byte secret key: RFC 8410 §7. */
const PKCS8 = fromHex('302e020100300506032b657004220420');

type ImportSecret = (node: NodeCrypto, secretKey: Uint8Array) => NodeKey;

/**
 * Imports a secret key as a JWK (RFC 8037), because Node 20's OpenSSL takes longer to parse DER than to sign.
 * The base64 string cannot be erased, but neither could the bigint that the JavaScript signer would use.
 *
 * A JWK must include the public key `x`. A placeholder is enough, since the runtime derives the real one from
 * the secret. A runtime that signed with the placeholder would leak the secret, but it fails the self-test
 * first, which uses a dummy secret.
 */
const importAsJwk: ImportSecret = (node, secretKey) => {
  const base64 = btoa(String.fromCharCode(...secretKey));
  const d = base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return node.createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x: 'A'.repeat(43) }, format: 'jwk' });
};

/** Imports a secret key as DER, for runtimes that check `x` against the secret, as Node 24 does. */
const importAsDer: ImportSecret = (node, secretKey) => {
  const key = concatBytes(PKCS8, secretKey);
  try {
    return node.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  } finally {
    eraseBytes(key);
  }
};

/** The capacity of the cache of imported public keys. A consortium has at most 256 banks. */
const MAX_CACHED_KEYS = 1024;

/** The runtime's Ed25519, limited to the results that are certain to agree with noble. */
export interface NativeEd25519 {
  /** Signs by RFC 8032 §5.1.6, which gives the same 64 bytes in every implementation. */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /**
   * Returns true only for a signature that noble also accepts. False is inconclusive.
   *
   * OpenSSL rejects an unreduced S, computes [S]B − [k]A and compares its encoding with R byte by byte. So R
   * is canonical, and the equation holds without the cofactor and therefore with it. noble's remaining
   * conditions, a canonical key that is not of small order, are checked once per key. The converse fails: if
   * the key or R has a small-order component, noble may accept what OpenSSL rejects.
   */
  accepts(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
}

/** Whether noble accepts a public key: its encoding is canonical and its order is not small. */
function isAcceptableKey(publicKey: Uint8Array): boolean {
  try {
    return !ed25519.Point.fromBytes(publicKey, false).isSmallOrder();
  } catch {
    return false;
  }
}

function createBackend(node: NodeCrypto, importSecret: ImportSecret): NativeEd25519 {
  /** Imported public keys by their hex form. Null marks a key that noble rejects. */
  const keys = new Map<string, NodeKey | null>();
  const keyOf = (publicKey: Uint8Array): NodeKey | null => {
    const name = toHex(publicKey);
    const known = keys.get(name);
    if (known !== undefined) return known;
    if (keys.size === MAX_CACHED_KEYS) keys.clear();
    const der = { key: concatBytes(SPKI, publicKey), format: 'der', type: 'spki' } as const;
    const key = isAcceptableKey(publicKey) ? node.createPublicKey(der) : null;
    keys.set(name, key);
    return key;
  };
  return {
    sign: (secretKey, message) => Uint8Array.from(node.sign(null, message, importSecret(node, secretKey))),
    accepts(publicKey, message, signature) {
      const isFormed = [publicKey, message, signature].every(isBytes);
      if (!isFormed || publicKey.length !== 32 || signature.length !== 64) return false;
      const key = keyOf(publicKey);
      return key !== null && node.verify(null, message, key, signature);
    },
  };
}

/**
 * Checks that the backend signs as noble does, and rejects a different message, an altered R and an unreduced
 * S.
 */
function passesSelfTest(native: NativeEd25519): boolean {
  const secret = new Uint8Array(32).fill(7);
  const message = new Uint8Array(40).fill(9);
  // These are noble's results. Computing them would build its table of the base point in every process.
  const key = fromHex('ea4a6c63e29c520abef5507b132ec5f9954776aebebe7b92421eea691446d22c');
  const signature = fromHex(
    '758b59305d8524743d32151f41421c65b2b9d290ce91aa21d292d1ebfffe0ca4' +
      'f22fd23d81a806294b9e020dc47418d85d3a8ef74a12dca772d98deaf4d51800',
  );
  const { ORDER } = ed25519.Point.Fn;
  const scalar = ed25519.Point.Fn.fromBytes(signature.subarray(32));
  const raised = numberToBytesLE(scalar + ORDER, 32);
  const wrong = [
    signature.with(0, signature[0]! ^ 1),
    signature.with(31, signature[31]! ^ 0x80),
    concatBytes(signature.subarray(0, 32), raised),
  ];
  return (
    equalBytes(native.sign(secret, message), signature) &&
    native.accepts(key, message, signature) &&
    !native.accepts(key, message.with(0, 1), signature) &&
    wrong.every((each) => !native.accepts(key, message, each))
  );
}

function selfTestedBackend(importSecret: ImportSecret): NativeEd25519 | null {
  try {
    const node = nodeCrypto();
    const native = node && createBackend(node, importSecret);
    return native && passesSelfTest(native) ? native : null;
  } catch {
    return null; // The runtime has the module, but not this curve or key format.
  }
}

/** The backend, chosen at first use. Null if noble does all the work. */
let backend: NativeEd25519 | null | undefined;

/** Returns the runtime's Ed25519 if it has one that passes the self-test, and null otherwise. */
export function nativeEd25519(): NativeEd25519 | null {
  if (backend === undefined) backend = selfTestedBackend(importAsJwk) ?? selfTestedBackend(importAsDer);
  return backend;
}
