import { expectAnyBytes, expectBytes } from '../encoding/bytes.js';
import { type Bls, ProvenKey } from './bls.js';
import {
  decodeSignatures,
  decodeSignature as decodeWithNoble,
  expectSecretKey,
  haveSameLength,
  provePossession,
} from './core.js';
import type { WeightedSum } from './possession.js';

/** A curve point of blst that can be serialized. */
export interface BlstPoint {
  /** Serializes the point, in compressed form by default. */
  toBytes(compress?: boolean): Uint8Array;
}

/**
 * The part of `@chainsafe/blst` that is used. It is declared here so that type checking does not need that
 * optional package.
 */
export interface BlstModule {
  /** Secret keys: big-endian scalars, above zero and below the group order. */
  readonly SecretKey: {
    /** Decodes a secret key from 32 bytes. */
    fromBytes(bytes: Uint8Array): {
      /** Returns the public key, a point of G1. */
      toPublicKey(): BlstPoint;
      /** Returns the signature of a message, a point of G2. */
      sign(message: Uint8Array): BlstPoint;
    };
  };
  /** Public keys: points of G1. The checks for the curve, the subgroup and infinity need `validate`. */
  readonly PublicKey: {
    /** Decodes a public key from 48 bytes. */
    fromBytes(bytes: Uint8Array, validate?: boolean): BlstPoint;
  };
  /** Signatures: points of G2. They are validated only on request. */
  readonly Signature: {
    /** Decodes a signature from 96 bytes. */
    fromBytes(bytes: Uint8Array, validate?: boolean, checkInfinity?: boolean): BlstPoint;
  };
  /** Adds signatures. */
  aggregateSignatures(signatures: BlstPoint[], groupCheck?: boolean): BlstPoint;
  /** The ciphersuite's Verify, with its domain separation tag for signatures. */
  verify(message: Uint8Array, key: BlstPoint, signature: BlstPoint): boolean;
  /** The ciphersuite's FastAggregateVerify. */
  fastAggregateVerify(message: Uint8Array, keys: BlstPoint[], signature: BlstPoint): boolean;
  /** The ciphersuite's AggregateVerify. */
  aggregateVerify(messages: Uint8Array[], keys: BlstPoint[], signature: BlstPoint): boolean;
}

/**
 * The keys that each module has decoded and validated. Its adapters share them, because every verification
 * loads a new one.
 */
const decodedKeys = new WeakMap<BlstModule, WeakMap<ProvenKey, BlstPoint>>();

/**
 * Implements {@link Bls} with the native blst library.
 *
 * blst derives public keys and signs in C and assembly that is written to run in constant time. The
 * JavaScript checks and copies around it have no such guarantee.
 *
 * The package exposes no pairing, and its domain separation tag is fixed to that of signatures. Proofs of
 * possession are therefore made, hashed and paired in JavaScript, which is not constant-time; blst validates
 * and sums those of a batch. blst validates points only on request; this adapter validates each point once,
 * when it decodes it.
 * @param blst the module `@chainsafe/blst`
 */
export function blstBls(blst: BlstModule): Bls {
  const points = decodedKeys.get(blst) ?? new WeakMap<ProvenKey, BlstPoint>();
  decodedKeys.set(blst, points);

  const pointOf = (key: ProvenKey): BlstPoint => {
    if (!ProvenKey.is(key)) throw new TypeError('not a ProvenKey');
    let point = points.get(key);
    if (point === undefined) {
      point = blst.PublicKey.fromBytes(key.bytes, true);
      points.set(key, point);
    }
    return point;
  };

  const decodeSignature = (signature: Uint8Array): BlstPoint => signaturePoint(blst, signature);

  // blst multiplies only by weights that it keeps secret, so this doubles and adds, for all signatures at
  // once.
  const weightedSum: WeightedSum = (signatures, weights) => {
    const decoded = unlessThrown(() => signatures.map(decodeSignature));
    if (!decoded) return null;
    let total: BlstPoint | undefined;
    for (let bit = 1n << 127n; bit > 0n; bit >>= 1n) {
      const terms = decoded.filter((_, i) => (weights[i]! & bit) !== 0n);
      if (total) terms.push(total, total);
      if (terms.length > 0) total = blst.aggregateSignatures(terms);
    }
    return total ? decodeWithNoble(total.toBytes(true)) : null;
  };

  const secret = (secretKey: Uint8Array) => blst.SecretKey.fromBytes(expectSecretKey(secretKey));
  const publicKey = (secretKey: Uint8Array) => secret(secretKey).toPublicKey().toBytes(true);

  return {
    name: 'blst',

    publicKey,

    sign: (secretKey, message) => secret(secretKey).sign(expectAnyBytes(message, 'message')).toBytes(true),

    provePossession: (secretKey) => provePossession(secretKey, publicKey(secretKey)),

    proveKey: ProvenKey.prove,

    proveKeys: (batch) => ProvenKey.proveAll(batch, weightedSum),

    verify: (key, message, signature) =>
      holds(() => blst.verify(message, pointOf(key), decodeSignature(signature))),

    aggregate(signatures) {
      const decoded = decodeSignatures(signatures, (signature) =>
        unlessThrown(() => decodeSignature(signature)),
      );
      return blst.aggregateSignatures(decoded).toBytes(true);
    },

    fastAggregateVerify(keys, message, signature) {
      if (!Array.isArray(keys) || keys.length === 0) return false;
      return holds(() =>
        blst.fastAggregateVerify(message, Array.from(keys, pointOf), decodeSignature(signature)),
      );
    },

    aggregateVerify(keys, messages, signature) {
      if (!haveSameLength(keys, messages)) return false;
      return holds(() =>
        blst.aggregateVerify([...messages], Array.from(keys, pointOf), decodeSignature(signature)),
      );
    },
  };
}

/**
 * Verifies one signature under a key without a proof of possession, which only aggregates need. Returns false
 * for a malformed key or signature.
 */
export function verifyWithBlst(
  blst: BlstModule,
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  return holds(() => {
    // blst would also accept the uncompressed form of 96 bytes.
    const key = blst.PublicKey.fromBytes(expectBytes(publicKey, 48, 'publicKey'), true);
    return blst.verify(message, key, signaturePoint(blst, signature));
  });
}

/** Decodes a signature, and throws unless it is a compressed point of the subgroup other than infinity. */
function signaturePoint(blst: BlstModule, signature: Uint8Array): BlstPoint {
  // blst would also accept the uncompressed form of 192 bytes.
  return blst.Signature.fromBytes(expectBytes(signature, 96, 'signature'), true, true);
}

/** Runs a verification. Malformed input makes blst throw, which counts as a failed verification. */
const holds = (verify: () => boolean): boolean => unlessThrown(verify) ?? false;

/** Returns the result of a call to blst, or null if the call throws, as it does for malformed input. */
export function unlessThrown<T>(call: () => T): T | null {
  try {
    return call();
  } catch {
    return null;
  }
}
