import { ed25519 } from '@noble/curves/ed25519.js';
import { concatBytes, equalBytes, eraseBytes, fromHex, toHex } from '../encoding/bytes.js';
import { type NodeCrypto, type NodeKey, nodeCrypto } from '../hashes/node-crypto.js';

/** What stands before the 32 bytes of a public key in DER: RFC 8410 §4. */
const SPKI = fromHex('302a300506032b6570032100');
/** And before those of a secret key: §7. */
const PKCS8 = fromHex('302e020100300506032b657004220420');

type ImportSecret = (node: NodeCrypto, secretKey: Uint8Array) => NodeKey;

/**
 * A secret key as RFC 8037 has it. The OpenSSL of Node 20 takes longer to read it in DER than to sign. The text cannot be
 * overwritten, as the integer cannot that JavaScript would sign with.
 *
 * The public half `x` must be there and is none: the host makes its own from the secret. One that signed for the half it was
 * given would give the secret away, and fails the self-test, whose secret nobody has a use for.
 */
const asJwk: ImportSecret = (node, secretKey) => {
  const base64 = btoa(String.fromCharCode(...secretKey));
  const d = base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return node.createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x: 'A'.repeat(43) }, format: 'jwk' });
};

/** For a host that holds `x` against the secret, as Node 24 does. */
const asDer: ImportSecret = (node, secretKey) => {
  const key = concatBytes(PKCS8, secretKey);
  try {
    return node.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  } finally {
    eraseBytes(key);
  }
};

/** Public keys that are kept in OpenSSL's form; a consortium has 256 banks at most. */
const MOST_KEYS = 1024;

/** Ed25519 by the host, where what it says can be taken. */
export interface NativeEd25519 {
  /** As RFC 8032 §5.1.6 lays down: the same 64 bytes as any other implementation. */
  sign(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /**
   * Whether the host accepts a signature that noble accepts, too. False says nothing.
   *
   * Why it never accepts more. OpenSSL refuses S from the group's order on, computes [S]B − [k]A, and compares its encoding
   * with R byte by byte. So R is the canonical encoding of a point, and the equation holds without the cofactor, hence with it.
   * What is left that noble demands is of the key alone, a canonical encoding and no small order: that is asked of noble once
   * a key. The reverse does not hold: with a part of small order in the key or in R, noble accepts what OpenSSL refuses.
   */
  accepts(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean;
}

/** Whether noble takes signatures under a key: its encoding is canonical, and its order not small. */
function isSound(publicKey: Uint8Array): boolean {
  try {
    return !ed25519.Point.fromBytes(publicKey, false).isSmallOrder();
  } catch {
    return false;
  }
}

function over(node: NodeCrypto, importSecret: ImportSecret): NativeEd25519 {
  /** By hex; null for one under which noble takes nothing. */
  const keys = new Map<string, NodeKey | null>();
  const keyOf = (publicKey: Uint8Array): NodeKey | null => {
    const name = toHex(publicKey);
    const known = keys.get(name);
    if (known !== undefined) return known;
    if (keys.size === MOST_KEYS) keys.clear();
    const der = { key: concatBytes(SPKI, publicKey), format: 'der', type: 'spki' } as const;
    const key = isSound(publicKey) ? node.createPublicKey(der) : null;
    keys.set(name, key);
    return key;
  };
  return {
    sign: (secretKey, message) => Uint8Array.from(node.sign(null, message, importSecret(node, secretKey))),
    accepts(publicKey, message, signature) {
      const isFormed = [publicKey, message, signature].every((bytes) => bytes instanceof Uint8Array);
      if (!isFormed || publicKey.length !== 32 || signature.length !== 64) return false;
      const key = keyOf(publicKey);
      return key !== null && node.verify(null, message, key, signature);
    },
  };
}

/**
 * Whether it signs as noble does, and refuses what a verifier gets wrong that leaves a check out: another message, S plus the
 * order of the group, and R in another encoding.
 */
function answersRight(native: NativeEd25519): boolean {
  const [secret, message] = [new Uint8Array(32).fill(7), new Uint8Array(40).fill(9)];
  const key = ed25519.getPublicKey(secret);
  const signature = ed25519.sign(message, secret);
  const { ORDER } = ed25519.Point.Fn;
  const scalar = ed25519.Point.Fn.fromBytes(signature.subarray(32));
  const raised = Uint8Array.from({ length: 32 }, (_, i) =>
    Number(((scalar + ORDER) >> BigInt(8 * i)) & 0xffn),
  );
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

function tested(importSecret: ImportSecret): NativeEd25519 | null {
  try {
    const node = nodeCrypto();
    const native = node && over(node, importSecret);
    return native && answersRight(native) ? native : null;
  } catch {
    return null; // a host that has the module, and not the curve or this form of a key
  }
}

/** Chosen once; null where noble does all. */
let chosen: NativeEd25519 | null | undefined;

/** The host's Ed25519 where it has one that passes a self-test, else null. */
export function nativeEd25519(): NativeEd25519 | null {
  if (chosen === undefined) chosen = tested(asJwk) ?? tested(asDer);
  return chosen;
}
