import { bls12_381 } from '@noble/curves/bls12-381.js';
import { ConcordatError } from '../encoding/error.js';
import { type Bls, type BlsError, ProvenKey } from './bls.js';
import {
  batchWeights,
  coreSign,
  coreVerify,
  type DistinctMessage,
  decodePublicKey,
  decodeSignature,
  distinctMessages,
  hashToPoint,
  haveSameLength,
  type PublicPoint,
  provePossession,
  publicKeyOf,
  SIGNATURE_DST,
  type SignaturePoint,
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

/**
 * Checks that the product of e(keys[i], H(message i)) equals e(G, signature). It takes one pairing per
 * distinct message, since e(k₁, H(m))·e(k₂, H(m)) = e(k₁ + k₂, H(m)).
 */
function pairingHolds(
  keys: readonly PublicPoint[],
  distinct: readonly DistinctMessage[],
  signature: SignaturePoint,
): boolean {
  // Pairs with a point at infinity are dropped below: they contribute the factor one, and noble would throw
  // on them. They arise if keys of one owner cancel out, or if forged signatures in a batch do.
  const pairs = [{ g1: G1.BASE.negate(), g2: signature }];
  for (const { message, indices } of distinct) {
    const key = sum(indices.map((index) => keys[index]!));
    pairs.push({ g1: key, g2: hashToPoint(message, SIGNATURE_DST) });
  }
  return Fp12.eql(bls12_381.pairingBatch(pairs.filter(({ g1, g2 }) => !g1.is0() && !g2.is0())), Fp12.ONE);
}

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
 * The JavaScript implementation of {@link Bls}, which also runs in browsers. Signing takes about 18 ms and
 * verifying about 26 ms. Not constant-time.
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
    if (!Array.isArray(signatures) || signatures.length === 0)
      throw new ConcordatError<BlsError>({ code: 'BLS_AGGREGATE_EMPTY' }, 'no signatures to aggregate');
    let total = G2.ZERO;
    for (const [index, signature] of signatures.entries()) {
      const point = decodeSignature(signature);
      if (point === null)
        throw new ConcordatError<BlsError>(
          { code: 'BLS_SIGNATURE_INVALID', index },
          `signatures[${index}] is not a point of the subgroup`,
        );
      total = total.add(point);
    }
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
    const distinct = distinctMessages(messages);
    const point = decodeSignature(signature);
    return found !== null && distinct !== null && point !== null && pairingHolds(found, distinct, point);
  },

  verifyBatch(keys, messages, signatures) {
    if (!haveSameLength(keys, messages, signatures)) return false;
    const found = pointsOf(keys);
    const distinct = distinctMessages(messages);
    const points = Array.from(signatures, decodeSignature);
    if (found === null || distinct === null || points.includes(null)) return false;
    const weights = batchWeights(
      keys.map((key) => key.bytes),
      messages,
      signatures,
    );
    return pairingHolds(
      found.map((key, i) => key.multiplyUnsafe(weights[i]!)),
      distinct,
      points.reduce<SignaturePoint>(
        (total, point, i) => total.add(point!.multiplyUnsafe(weights[i]!)),
        G2.ZERO,
      ),
    );
  },
};
