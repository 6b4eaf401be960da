import { chacha20 } from '@noble/ciphers/chacha.js';
import { expectList, expectObject } from '../encoding/argument.js';
import { equalBytes, eraseBytes, expectAnyBytes, expectBytes, joinBytes } from '../encoding/bytes.js';
import { unlessRefused } from '../encoding/error.js';
import { keyedHash } from '../hashes/hash.js';
import { lagrange, MAX_HOLDERS, publicShare } from './interpolation.js';
import { type Evaluation, verifyEvaluation } from './proof.js';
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
import { expectGroup, expectNoIdentity, hashToGroup } from './voprf.js';

/** What a client wants evaluated. Both parts are secret. */
export interface Batch {
  /** 1 to 65,534 inputs of 32 bytes, in a row. */
  readonly inputs: Uint8Array;
  /** 32 uniform bytes, from which and from the inputs all blinds and weights are derived. */
  readonly seed: Uint8Array;
}

/** What the holder of a share makes of a blinded batch, or of its first elements. */
export interface ShareEvaluation extends Evaluation {
  /** Its index, from 0. */
  readonly holder: number;
}

/** What evaluations come to: witnesses or culprits, never both. */
export interface Combination {
  /** Of the first inputs, as far as all evaluations go; 32 bytes each in a row. */
  readonly witnesses: Uint8Array;
  /** Holders whose proofs do not hold. */
  readonly culprits: readonly number[];
}

/** Elements that so many inputs are blinded to: one more, the check, unless there is a single input. */
export const blindedCount = (inputs: number): number => (inputs > 1 ? inputs + 1 : inputs);

/** Bytes from which a blind is drawn. */
const WIDE = 64;

/** A blind and a weight for each input, and the blind of the check. */
function secretsOf(batch: Batch): { blinds: bigint[]; weights: Uint8Array[]; mask: bigint } {
  const inputs = unpack(expectObject(batch, 'batch').inputs, 'inputs');
  const key = keyedHash('tag-blinds', expectBytes(batch.seed, 32, 'seed'), batch.inputs);
  const stream = chacha20(
    key,
    new Uint8Array(12),
    new Uint8Array(WIDE + (WIDE + WEIGHT_LENGTH) * inputs.length),
  );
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
 * The elements that holders evaluate, in a row: HashToGroup(input) + blind·G for each input, and after several inputs the check,
 * mask·G + Σ weight·element. Without the seed they are uniform and independent. RFC 9497 multiplies by the blind instead; a server
 * sees no difference, and the output is the same.
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function blind(group: Ristretto, batch: Batch): Uint8Array {
  const { blinds, weights, mask } = secretsOf(batch);
  const hashed = unpack(batch.inputs, 'inputs').map((input) => hashToGroup(group, input));
  const elements = group.shift(hashed, blinds, GENERATOR);
  if (elements.length > 1) elements.push(group.add(group.multiplyBase(mask), group.weigh(weights, elements)));
  return joinBytes(elements);
}

/** Whether a holder's proof holds for as many of the blinded elements as it has evaluated. */
export function holdsForShare(
  group: Ristretto,
  commitments: readonly Uint8Array[],
  blinded: Uint8Array,
  share: ShareEvaluation,
): boolean {
  const covered = blinded.subarray(0, share.evaluated.length);
  return verifyEvaluation(group, publicShare(group, commitments, share.holder), covered, share);
}

/** What the whole key makes of the first `length` elements, if all shares are right. */
function interpolate(group: Ristretto, shares: readonly ShareEvaluation[], length: number): Uint8Array[] {
  const coefficients = lagrange(shares.map(({ holder }) => holder));
  const rows = shares.map(({ evaluated }) => unpack(evaluated, 'evaluated').map(expectNoIdentity));
  return Array.from({ length }, (_, i) =>
    group.sum(
      coefficients,
      rows.map((row) => row[i]!),
    ),
  );
}

/**
 * Interpolates, checks and unblinds. Whole evaluations are checked together against the public key, by the check element: a wrong
 * witness passes with probability 2^-128. Where that fails or is missing, each holder's proof is verified.
 *
 * Not guaranteed: that proofs hold where no culprit is named; the witnesses are right all the same.
 *
 * @param commitments Feldman's, the public key first
 * @param blinded what {@link blind} gave for the batch
 * @param shares of as many different holders as there are commitments; their bytes are not trusted
 * @throws `OprfError` `OPRF_BAD_SHAPE`
 */
export function combine(
  group: Ristretto,
  commitments: readonly Uint8Array[],
  batch: Batch,
  blinded: Uint8Array,
  shares: readonly ShareEvaluation[],
): Combination {
  expectGroup(group);
  const { blinds, weights, mask } = secretsOf(batch);
  expectBytes(blinded, ELEMENT_LENGTH * blindedCount(blinds.length), 'blinded');
  if (expectList(shares, 'shares', MAX_HOLDERS).length !== expectList(commitments, 'commitments').length)
    refuse({ code: 'OPRF_BAD_SHAPE', argument: 'shares' });
  const lengths = Array.from(
    shares,
    (share) => expectAnyBytes(expectObject(share, 'share').evaluated, 'evaluated').length,
  );
  const publicKey = commitments[0]!;
  const unblind = (elements: Uint8Array[]): Combination => ({
    witnesses: joinBytes(
      group.shift(
        elements,
        elements.map((_, i) => Scalars.neg(blinds[i]!)),
        publicKey,
      ),
    ),
    culprits: [],
  });

  if (blinds.length > 1 && lengths.every((length) => length === blinded.length)) {
    const elements = unlessRefused(() => interpolate(group, shares, blinds.length + 1));
    if (elements) {
      const check = elements.pop()!;
      const expected = group.add(group.multiply(mask, publicKey), group.weigh(weights, elements));
      if (equalBytes(check, expected)) return unblind(elements);
    }
  }
  const wrong = shares.filter((share) => !holdsForShare(group, commitments, blinded, share));
  if (wrong.length > 0) return { witnesses: new Uint8Array(0), culprits: wrong.map(({ holder }) => holder) };
  return unblind(interpolate(group, shares, Math.min(batch.inputs.length, ...lengths) / ELEMENT_LENGTH));
}
