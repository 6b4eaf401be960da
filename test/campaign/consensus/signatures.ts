import { sha256 } from '@noble/hashes/sha2.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { type Bls, type ProvenKey, proveEach } from '../../../src/crypto/bls/bls.js';
import { nobleBls } from '../../../src/crypto/bls/noble.js';
import { concatBytes, equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { identity as ed25519 } from '../../../src/crypto/keys/identity.js';

/**
 * Simulated signatures for the consensus campaign, thousands of times faster than real ones. A signature is a
 * hash of the secret key and the message, an aggregate is the exclusive or of its parts, and the verifier
 * looks up the secret key. They are unforgeable within a simulation and worthless outside it. Public keys and
 * proofs of possession are real, because a manifest accepts no others.
 *
 * There is no VRF and no dispersal, since consensus uses neither.
 *
 * @param real the backend for public keys and proofs of possession
 */
export function simulatedSuite(real: Bls = nobleBls): Suite {
  const secrets = new Map<string, Uint8Array>();
  const mac = (secret: Uint8Array, message: Uint8Array): Uint8Array => sha256(concatBytes(secret, message));
  const macUnder = (key: Uint8Array, message: Uint8Array): Uint8Array | null => {
    const secret = secrets.get(toHex(key));
    return secret ? mac(secret, message) : null;
  };
  const holds = (
    keys: readonly ProvenKey[],
    messages: readonly Uint8Array[],
    signature: Uint8Array,
  ): boolean => {
    const macs = keys.map((key, i) => macUnder(key.bytes, messages[i]!));
    if (macs.length === 0 || macs.includes(null) || keys.length !== messages.length) return false;
    return equalBytes(padded(xor(macs as Uint8Array[]), 96), signature);
  };
  const publicKeys = new Map<string, Uint8Array>();
  const proven = new Map<string, ProvenKey>();
  const possessions = new Map<string, Uint8Array>();
  const bls = {
    name: 'noble' as const,
    publicKey: (secret: Uint8Array) => {
      const name = toHex(secret);
      const key = publicKeys.get(name) ?? real.publicKey(reduced(secret));
      publicKeys.set(name, key);
      // Return a copy, because the caller may overwrite it.
      secrets.set(toHex(key), secret.slice());
      return key;
    },
    sign: (secret: Uint8Array, message: Uint8Array) => padded(mac(secret, message), 96),
    provePossession: (secret: Uint8Array) => {
      const name = toHex(secret);
      const possession = possessions.get(name) ?? real.provePossession(reduced(secret));
      possessions.set(name, possession);
      return possession;
    },
    proveKey: (bytes: Uint8Array, possession: Uint8Array) => {
      const name = toHex(bytes) + toHex(possession);
      const key = proven.get(name) ?? real.proveKey(bytes, possession);
      proven.set(name, key);
      return key;
    },
    verify: (key: ProvenKey, message: Uint8Array, signature: Uint8Array) =>
      holds([key], [message], signature),
    aggregate: (signatures: readonly Uint8Array[]) =>
      padded(xor(signatures.map((each) => each.subarray(0, 32))), 96),
    fastAggregateVerify: (keys: readonly ProvenKey[], message: Uint8Array, signature: Uint8Array) =>
      holds(
        keys,
        keys.map(() => message),
        signature,
      ),
    aggregateVerify: holds,
  };
  const identity = {
    publicKey: (secret: Uint8Array) => {
      const key = ed25519.publicKey(secret);
      secrets.set(toHex(key), secret);
      return key;
    },
    sign: (secret: Uint8Array, message: Uint8Array) => padded(mac(secret, message), 64),
    verify: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => {
      const expected = macUnder(key, message);
      return expected !== null && equalBytes(padded(expected, 64), signature);
    },
  };
  const proveKeys: Bls['proveKeys'] = (batch) => proveEach(batch, bls.proveKey);
  return { bls: { ...bls, proveKeys }, identity } as unknown as Suite;
}

/** Reduces 32 bytes to a BLS secret key, below the 255-bit group order. */
function reduced(secret: Uint8Array): Uint8Array {
  const key = secret.slice();
  key[0]! &= 0x3f;
  return key;
}

function padded(bytes: Uint8Array, length: number): Uint8Array {
  const out = new Uint8Array(length);
  out.set(bytes);
  return out;
}

function xor(parts: readonly Uint8Array[]): Uint8Array {
  const sum = new Uint8Array(32);
  for (const part of parts) for (let i = 0; i < 32; i++) sum[i]! ^= part[i]!;
  return sum;
}
