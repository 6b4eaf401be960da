import { bls12_381 } from '@noble/curves/bls12-381.js';
import { fromHex, isBytes, toHex } from '../encoding/bytes.js';
import { type Bls, ProvenKey } from './bls.js';
import {
  coreSign,
  coreVerify,
  decodePublicKey,
  decodeSignature,
  decodeSignatures,
  hashToPoint,
  haveSameLength,
  type PublicPoint,
  provePossession,
  publicKeyOf,
  SIGNATURE_DST,
} from './core.js';
import type { WeightedSum } from './possession.js';

const G1 = bls12_381.G1.Point;
const G2 = bls12_381.G2.Point;
const { Fp12 } = bls12_381.fields;

/**
 * Caches decoded keys. Decoding costs a tenth of a verification, and the same keys are used again and again.
 */
const points = new WeakMap<ProvenKey, PublicPoint>();

/** Returns the points of the keys, or null if one of them is not a {@link ProvenKey}. */
function pointsOf(keys: readonly ProvenKey[]): PublicPoint[] | null {
  const found: PublicPoint[] = [];
  for (const key of keys) {
    if (!ProvenKey.is(key)) return null;
    let point = points.get(key);
    if (point === undefined) {
      point = decodePublicKey(key.bytes);
      points.set(key, point);
    }
    found.push(point);
  }
  return found;
}

const sum = (keys: readonly PublicPoint[]): PublicPoint =>
  keys.reduce((total, key) => total.add(key), G1.ZERO);

const weightedSum: WeightedSum = (signatures, weights) => {
  let total = G2.ZERO;
  for (const [i, signature] of signatures.entries()) {
    const point = decodeSignature(signature);
    if (point === null) return null;
    total = total.add(point.multiplyUnsafe(weights[i]!));
  }
  return total.is0() ? null : total;
};

/**
 * The JavaScript implementation of {@link Bls}, which also runs in browsers. It is many times slower than
 * blst, and not constant-time.
 */
export const nobleBls: Bls = {
  name: 'noble',

  publicKey: publicKeyOf,

  sign: (secretKey, message) => coreSign(secretKey, message, SIGNATURE_DST),

  provePossession,

  proveKey: ProvenKey.prove,

  proveKeys: (batch) => ProvenKey.proveAll(batch, weightedSum),

  verify: (key, message, signature) => nobleBls.fastAggregateVerify([key], message, signature),

  aggregate(signatures) {
    const total = decodeSignatures(signatures, decodeSignature).reduce((sum, point) => sum.add(point));
    // noble can encode infinity only as its constant `ZERO`, and not in other projective coordinates.
    return (total.is0() ? G2.ZERO : total).toBytes();
  },

  fastAggregateVerify(keys, message, signature) {
    const found = Array.isArray(keys) ? pointsOf(keys) : null;
    // An empty list of keys sums to infinity, as do keys that cancel out. `coreVerify` rejects both.
    return found !== null && coreVerify(sum(found), message, signature, SIGNATURE_DST);
  },

  aggregateVerify(keys, messages, signature) {
    if (!haveSameLength(keys, messages)) return false;
    const found = pointsOf(keys);
    const point = decodeSignature(signature);
    if (found === null || point === null) return false;
    // The keys that signed the same message are added up, so that each message costs one pairing.
    const signers = new Map<string, PublicPoint>();
    for (const [i, message] of messages.entries()) {
      if (!isBytes(message)) return false;
      const hex = toHex(message);
      signers.set(hex, found[i]!.add(signers.get(hex) ?? G1.ZERO));
    }
    const pairs = [{ g1: G1.BASE.negate(), g2: point }];
    // A pairing with infinity is one, but noble refuses to compute it.
    for (const [hex, key] of signers) {
      if (!key.is0()) pairs.push({ g1: key, g2: hashToPoint(fromHex(hex), SIGNATURE_DST) });
    }
    return Fp12.eql(bls12_381.pairingBatch(pairs), Fp12.ONE);
  },
};
