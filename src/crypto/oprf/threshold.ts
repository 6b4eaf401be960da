// The client of the threshold OPRF: it blinds a batch, and combines the shareholders' evaluations by Lagrange
// interpolation.

import { expectList, expectObject } from '../../errors/argument.js';
import { unlessRefused } from '../../errors/error.js';
import { equalBytes, eraseBytes, expectAnyBytes, expectBytes, joinBytes } from '../encoding/bytes.js';
import { keyedHash } from '../hashes/hash.js';
import { fillKeyStream } from '../hashes/key-stream.js';
import { type Evaluation, verifyEvaluation } from './dleq.js';
import { interpolator, MAX_HOLDERS, publicShare } from './interpolation.js';
import {
  ELEMENT_LENGTH,
  GENERATOR,
  type Ristretto,
  refuse,
  Scalars,
  scalarFromUniform,
  unpack,
  WEIGHT_LENGTH,
} from './ristretto.js';
import { expectNoIdentity, hashToGroup } from './voprf.js';

/** A batch of inputs that a client wants evaluated. Both members are secret. */
export interface OprfBatch {
  /** The concatenated inputs: 1 to 65,534, of 32 bytes each. */
  readonly inputs: Uint8Array;
  /** 32 uniform bytes. All blinds and weights are derived from them and the inputs. */
  readonly seed: Uint8Array;
}

/** One shareholder's evaluation of a blinded batch. */
export interface ShareEvaluation extends Evaluation {
  /** The holder's index, from 0. */
  readonly holder: number;
}

/**
 * The result of combining evaluations: either the OPRF elements, or the holders that evaluated incorrectly.
 */
export interface CombinedEvaluations {
  /** The unblinded OPRF elements, concatenated, 32 bytes each. */
  readonly elements: Uint8Array;
  /** The holders whose evaluations are wrong, or lack a proof that is needed. */
  readonly culprits: readonly number[];
}

/**
 * Returns the number of blinded elements for a batch. A batch of several inputs has an extra one, the check
 * element, with which {@link combine} verifies the whole batch at once.
 */
export const blindedCount = (inputs: number): number => (inputs > 1 ? inputs + 1 : inputs);

/** The number of random bytes from which one blind is derived, by reduction modulo the group order. */
const WIDE = 64;

/**
 * Derives a blind and a weight for each input, and the mask, which is the blind of the check element. The
 * weights and the mask must never leave this file, not even as evidence: a retry reuses them, and one known
 * weight lets a false element pass.
 */
function secretsOf(batch: OprfBatch): { blinds: bigint[]; weights: Uint8Array[]; mask: bigint } {
  const inputs = unpack(expectObject(batch, 'batch').inputs, 'inputs');
  const key = keyedHash('tag-blinds', expectBytes(batch.seed, 32, 'seed'), batch.inputs);
  const stream = new Uint8Array(WIDE + (WIDE + WEIGHT_LENGTH) * inputs.length);
  fillKeyStream(key, 0, stream);
  let at = 0;
  const take = (length: number): Uint8Array => {
    at += length;
    return stream.subarray(at - length, at);
  };
  const blinds = inputs.map(() => scalarFromUniform(take(WIDE)));
  const weights = inputs.map(() => take(WEIGHT_LENGTH).slice());
  const mask = scalarFromUniform(take(WIDE));
  eraseBytes(key, stream);
  return { blinds, weights, mask };
}

/**
 * Blinds a batch. Returns the concatenation of HashToGroup(input) + blind·G for each input and, if there are
 * several, the check element mask·G + Σ weight·element. Without the seed these are uniform and independent.
 * RFC 9497 multiplies by the blind instead; a server sees no difference, and the output is the same.
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function blind(group: Ristretto, batch: OprfBatch): Uint8Array {
  const { blinds, weights, mask } = secretsOf(batch);
  const hashed = unpack(batch.inputs, 'inputs').map((input) => hashToGroup(group, input));
  const elements = group.addMultiples(hashed, blinds, GENERATOR);
  if (elements.length > 1) {
    elements.push(group.add(group.multiplyBase(mask), group.weightedSum(weights, elements)));
  }
  return joinBytes(elements);
}

const elementsOf = ({ evaluated }: Evaluation): Uint8Array[] =>
  unpack(evaluated, 'evaluated').map(expectNoIdentity);

/**
 * Interpolates evaluations of equal length. The result is the evaluation under the full key if all are
 * correct.
 */
function interpolate(group: Ristretto, shares: readonly ShareEvaluation[]): Uint8Array[] {
  const holders = shares.map(({ holder }) => holder);
  const atZero = interpolator(group, holders);
  const rows = shares.map(elementsOf);
  return rows[0]!.map((_, i) => atZero(rows.map((row) => row[i]!)));
}

/**
 * Interpolates the holders' evaluations, verifies the result and unblinds it. The evaluations are
 * verified together against the public key with the check element; a wrong OPRF element passes with
 * probability 2^-128. If that check fails, the same check against each holder's public share finds the
 * culprits. It never names a holder whose evaluation is correct. A single input has no check element, so only
 * its proofs are read.
 *
 * A result without culprits has correct elements, but holders whose errors cancel each other go unnoticed.
 *
 * @param commitments the Feldman commitments, the public key first
 * @param blinded the result of {@link blind} for this batch
 * @param shares untrusted evaluations by as many distinct holders as there are commitments
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function combine(
  group: Ristretto,
  commitments: readonly Uint8Array[],
  batch: OprfBatch,
  blinded: Uint8Array,
  shares: readonly ShareEvaluation[],
): CombinedEvaluations {
  const { blinds, weights, mask } = secretsOf(batch);
  expectBytes(blinded, ELEMENT_LENGTH * blindedCount(blinds.length), 'blinded');
  if (expectList(shares, 'shares', MAX_HOLDERS).length !== expectList(commitments, 'commitments').length) {
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'shares' });
  }
  for (const share of shares) expectAnyBytes(expectObject(share, 'share').evaluated, 'evaluated');
  const publicKey = commitments[0]!;
  const hasCheckElement = blinds.length > 1;
  const isComplete = ({ evaluated }: Evaluation): boolean => evaluated.length === blinded.length;

  /** Whether `row` is the blinded batch multiplied by the secret of the public `key`. */
  function passesCheck(row: readonly Uint8Array[], key: Uint8Array): boolean {
    const expected = group.add(group.multiply(mask, key), group.weightedSum(weights, row.slice(0, -1)));
    return equalBytes(row.at(-1)!, expected);
  }

  function isCorrect(share: ShareEvaluation): boolean {
    const key = publicShare(group, commitments, share.holder);
    if (!hasCheckElement) return verifyEvaluation(group, key, blinded, share);
    return isComplete(share) && unlessRefused(() => passesCheck(elementsOf(share), key)) === true;
  }

  function unblind(row: readonly Uint8Array[]): CombinedEvaluations {
    const negated = blinds.map((each) => Scalars.neg(each));
    const elements = group.addMultiples(row.slice(0, blinds.length), negated, publicKey);
    return { elements: joinBytes(elements), culprits: [] };
  }

  if (hasCheckElement && shares.every(isComplete)) {
    const row = unlessRefused(() => interpolate(group, shares));
    if (row && passesCheck(row, publicKey)) return unblind(row);
  }
  // The check is linear, so an interpolation that fails it has a share that fails it.
  const culprits = shares.filter((share) => !isCorrect(share)).map(({ holder }) => holder);
  return culprits.length > 0
    ? { elements: new Uint8Array(0), culprits }
    : unblind(interpolate(group, shares));
}
