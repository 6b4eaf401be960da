import { ristretto255_oprf } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { describe, expect, it, vi } from 'vitest';
import { fromHex, joinBytes } from '../../../src/crypto/encoding/bytes.js';
import { blindEvaluate, evaluateWithNonce, verifyEvaluation } from '../../../src/crypto/oprf/dleq.js';
import { interpolator, lagrange } from '../../../src/crypto/oprf/interpolation.js';
import {
  decodeScalar,
  encodeScalar,
  GENERATOR,
  ORDER,
  Scalars,
  SMALL_SCALAR,
  scalarFromUniform,
  unpack,
} from '../../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { blind, combine } from '../../../src/crypto/oprf/threshold.js';
import { finalize, hashToGroup, oprfElementOf } from '../../../src/crypto/oprf/voprf.js';
import { codeOf } from '../../code-of.js';
import { RFC_9497 } from '../../vectors/known-answers.js';
import { randomness } from '../fixtures/sharing-fixture.js';

const [keys, ...vectors] = RFC_9497.map((block) => (name: string) => block[name]!.map((hex) => fromHex(hex)));
const key = decodeScalar(keys!('skSm')[0]!);
const publicKey = keys!('pkSm')[0]!;
const group = await loadRistretto();
const { voprf } = ristretto255_oprf;
const batch = { inputs: randomness('inputs', 96), seed: randomness('seed', 32) };
const inputs = unpack(batch.inputs, 'inputs');
const blinded = blind(group, batch);

describe('a single server', () => {
  it.each(['noble', 'sodium'] as const)("gives the standard's bytes on %s", async (name) => {
    const on = await loadRistretto(name);
    expect([on.name, on.multiplyBase(key), vectors.length]).toEqual([name, publicKey, 3]);
    for (const of of vectors) {
      const elements = of('Input').map((input, i) =>
        on.multiply(decodeScalar(of('Blind')[i]!), hashToGroup(on, input)),
      );
      expect(elements).toEqual(of('BlindedElement'));
      const evaluation = evaluateWithNonce(on, key, joinBytes(elements), () =>
        decodeScalar(of('ProofRandomScalar')[0]!),
      );
      expect(evaluation).toEqual({ evaluated: joinBytes(of('EvaluationElement')), proof: of('Proof')[0] });
      expect(verifyEvaluation(on, publicKey, joinBytes(elements), evaluation)).toBe(true);
      expect(of('Input').map((input) => finalize(input, oprfElementOf(on, key, input)))).toEqual(
        of('Output'),
      );
    }
  });

  it("serves noble's client, and noble's server serves ours, with one output", () => {
    const theirs = voprf.blind(inputs[0]!);
    const { evaluated, proof } = blindEvaluate(group, key, theirs.blinded);
    const output = voprf.finalize(inputs[0]!, theirs.blind, evaluated, theirs.blinded, publicKey, proof);
    const served = voprf.blindEvaluateBatch(encodeScalar(key), publicKey, unpack(blinded, 'blinded'));
    const share = { holder: 0, evaluated: joinBytes(served.evaluated), proof: served.proof };
    expect(verifyEvaluation(group, publicKey, blinded, share)).toBe(true);
    const { elements: oprfElements } = combine(group, [publicKey], batch, blinded, [share]);
    expect(finalize(inputs[0]!, oprfElements.subarray(0, 32))).toEqual(output);
  });

  it('fails verification if its evaluation or proof is altered or not canonical', () => {
    const { evaluated, proof } = blindEvaluate(group, key, blinded);
    const parts = unpack(evaluated, 'evaluated');
    const unreduced = numberToBytesLE(bytesToNumberLE(proof.subarray(32)) + ORDER, 32);
    const forged = [
      ...[
        parts.toReversed(),
        parts.slice(1),
        [...parts, GENERATOR],
        [],
        ...[GENERATOR, new Uint8Array(32), new Uint8Array(32).fill(255)].map((other) => parts.with(3, other)),
      ].map((row) => ({ evaluated: joinBytes(row), proof })),
      ...[
        proof.with(0, proof[0]! ^ 1),
        proof.with(32, proof[32]! ^ 1),
        proof.subarray(1),
        new Uint8Array(64),
        joinBytes([proof.subarray(0, 32), unreduced]),
      ].map((other) => ({ evaluated, proof: other })),
      blindEvaluate(group, key + 1n, blinded),
    ];
    expect(forged.filter((each) => verifyEvaluation(group, publicKey, blinded, each))).toEqual([]);
    expect(codeOf(() => blindEvaluate(group, 0n, blinded))).toBe('OPRF_BAD_SCALAR');
  });
});

describe('a shared key', () => {
  const coefficients = [
    key,
    ...[1, 2, 3, 4].map((i) => scalarFromUniform(randomness(`coefficient ${i}`, 64))),
  ];
  const commitments = coefficients.map((each) => group.multiplyBase(each));
  const shareOf = (holder: number) =>
    coefficients.reduceRight((sum, each) => (sum * BigInt(holder + 1) + each) % ORDER);
  const all = [0, 1, 2, 3, 4, 5, 255].map((holder) => ({
    holder,
    ...blindEvaluate(group, shareOf(holder), blinded),
  }));
  const right = {
    elements: joinBytes(inputs.map((input) => oprfElementOf(group, key, input))),
    culprits: [],
  };
  const combined = (shares: typeof all) => combine(group, commitments, batch, blinded, shares);
  const five = all.slice(2);

  it('gives the full key’s OPRF elements from any 5 of 7 shares, without needing their proofs', () => {
    const unproven = all.map((share) => ({ ...share, proof: new Uint8Array(64) }));
    for (let a = 0; a < 7; a++)
      for (let b = 0; b < a; b++)
        expect(combined(unproven.filter((_, i) => i !== a && i !== b).reverse())).toEqual(right);
  });

  it('is interpolated among 171 holders, and not among one too few', () => {
    const keyOf = (holders: number[]) =>
      Scalars.create(lagrange(holders).reduce((sum, each, i) => sum + each * shareOf(holders[i]!), 0n));
    expect(keyOf(Array.from({ length: 171 }, (_, i) => (i * 7) % 256))).toBe(key);
    expect(keyOf([0, 1, 2, 3])).not.toBe(key);
    for (const shares of [five.slice(1), five.with(0, five[1]!), five.with(0, { ...five[0]!, holder: -1 })])
      expect(codeOf(() => combined(shares))).toBe('OPRF_BAD_SHAPE');
  });

  it('is interpolated by any 7 of 10 holders with at most one large scalar', () => {
    const holders = [...Array(10).keys()];
    const publicShares = holders.map((holder) => group.multiplyBase(shareOf(holder)));
    const subsets = Array.from({ length: 2 ** 10 }, (_, bits) => holders.filter((i) => bits & (1 << i)));
    for (const quorum of subsets.filter(({ length }) => length === 7)) {
      const sum = vi.fn(group.sum);
      expect(interpolator({ ...group, sum }, quorum)(quorum.map((i) => publicShares[i]!))).toEqual(publicKey);
      const scalars = sum.mock.calls.flatMap(([each]) => each);
      const large = scalars.filter((each) => each >= SMALL_SCALAR && ORDER - each >= SMALL_SCALAR);
      expect(large.length).toBeLessThan(2);
    }
  });

  it('names exactly those who spoil an element, at any place', () => {
    for (let place = 0; place < 4; place++)
      for (const other of [GENERATOR, new Uint8Array(32), new Uint8Array(32).fill(1)]) {
        const spoilt = five.map((share, i) =>
          i % 2
            ? { ...share, evaluated: joinBytes(unpack(share.evaluated, 'row').with(place, other)) }
            : share,
        );
        expect(combined(spoilt)).toEqual({ elements: new Uint8Array(0), culprits: [3, 5] });
      }
  });

  it('names a holder that evaluates only a part of the batch', () => {
    const short = { holder: 0, ...blindEvaluate(group, shareOf(0), blinded.subarray(0, 64)) };
    expect(combined(five.with(0, short)).culprits).toEqual([0]);
  });
});
