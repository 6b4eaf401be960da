// Batch verification of proofs of possession, with the small-exponents test of Bellare, Garay and Rabin
// ("Fast batch verification for modular exponentiation and digital signatures", 1998). The weights come from
// a hash of the batch (Fiat-Shamir).
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { unlessRefused } from '../../errors/error.js';
import { isBytes } from '../encoding/bytes.js';
import {
  batchWeights,
  decodePublicKey,
  hashToPoint,
  POSSESSION_DST,
  type PublicPoint,
  type SignaturePoint,
} from './core.js';

/** A public key and its proof of possession, both untrusted. */
export interface KeyWithProof {
  /** The compressed public key, 48 bytes. */
  readonly publicKey: Uint8Array;
  /** The proof of possession, 96 bytes. */
  readonly possession: Uint8Array;
}

/**
 * A backend's way to compute Σ weights[i]·signatures[i], for weights below 2^128. It returns null unless
 * every signature is a compressed point of the subgroup other than infinity, and also if the sum is infinity.
 * @internal
 */
export type WeightedSum = (
  signatures: readonly Uint8Array[],
  weights: readonly bigint[],
) => SignaturePoint | null;

/**
 * Checks that Π e(wᵢ·keyᵢ, H(keyᵢ)) = e(G, Σ wᵢ·proofᵢ), and returns the validated keys, or null if the check
 * fails. It takes one Miller loop for each key and one final exponentiation in all; a single check takes two
 * loops and its own exponentiation.
 *
 * Without the weights, errors in two proofs could cancel out. They have 128 bits and depend on every key and
 * proof, so a batch with an invalid proof passes with a probability of 2^-128 for each hash that an attacker
 * computes. That bound needs groups of prime order, so each key and each proof gets its own subgroup check.
 * @internal
 */
export function provenInBatch(batch: readonly KeyWithProof[], weightedSum: WeightedSum): Uint8Array[] | null {
  const points = unlessRefused(() => batch.map(({ publicKey }) => decodePublicKey(publicKey)));
  const proofs = batch.map(({ possession }) => possession);
  if (points === null || !proofs.every(isBytes)) return null;
  const keys = points.map((point) => point.toBytes());
  // A proof of possession is a signature whose message is the key itself.
  const weights = batchWeights(keys, proofs);
  const sum = weightedSum(proofs, weights);
  if (sum === null) return null;
  const pairs = points.map(
    (point, i): Pair => [point.multiplyUnsafe(weights[i]!), hashToPoint(keys[i]!, POSSESSION_DST)],
  );
  return isPairingProductOne([[bls12_381.G1.Point.BASE.negate(), sum], ...pairs]) ? keys : null;
}

type Pair = readonly [PublicPoint, SignaturePoint];

/**
 * Returns whether the product of the pairings is one. All points must be in their subgroups and not infinity.
 * noble's `pairingBatch` is not used, because it would check that again, at half the cost of a Miller loop.
 */
function isPairingProductOne(pairs: readonly Pair[]): boolean {
  const { Fp12 } = bls12_381.fields;
  const product = bls12_381.millerLoopBatch(
    pairs.map(([g1, g2]) => {
      const { x, y } = g1.toAffine();
      return [bls12_381.utils.calcPairingPrecomputes(g2), x, y];
    }),
  );
  return Fp12.eql(Fp12.finalExponentiate(product), Fp12.ONE);
}
