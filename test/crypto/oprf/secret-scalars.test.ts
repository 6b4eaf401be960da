import { describe, expect, it } from 'vitest';
import { type GroupPoint, linearCombination, ZERO } from '../../../src/crypto/groups/babyjubjub.js';
import { blindEvaluate, verifyEvaluation } from '../../../src/crypto/oprf/dleq.js';
import { GENERATOR, type Ristretto, scalarFromUniform } from '../../../src/crypto/oprf/ristretto.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { blind, combine } from '../../../src/crypto/oprf/threshold.js';
import { randomness } from '../fixtures/sharing-fixture.js';

const group = await loadRistretto();
const batchOf = (byte: number) => ({
  inputs: new Uint8Array(96).fill(byte),
  seed: new Uint8Array(32).fill(byte),
});

/** The scalars that `run` passes to `sum`, the only operation of the group whose time depends on them. */
function summedBy(run: (on: Ristretto) => void): bigint[] {
  const seen: bigint[] = [];
  run({
    ...group,
    sum(scalars, elements) {
      seen.push(...scalars);
      return group.sum(scalars, elements);
    },
  });
  return seen;
}

describe('secret scalars', () => {
  it('of a client never reach the variable-time sum', () => {
    const ask = (byte: number) =>
      summedBy((on) => {
        const blinded = blind(on, batchOf(byte));
        const underOne = { holder: 0, evaluated: blinded, proof: new Uint8Array(64) };
        expect(combine(on, [GENERATOR], batchOf(byte), blinded, [underOne]).culprits).toEqual([]);
        const wrong = { ...underOne, evaluated: blind(on, batchOf(7)) };
        expect(combine(on, [GENERATOR], batchOf(byte), blinded, [wrong]).culprits).toEqual([0]);
      });
    expect(new Set([0, 1, 255].flatMap(ask))).toEqual(new Set([1n]));
  });

  it('of a server never reach it: it sums only the weights that every verifier computes', () => {
    const key = scalarFromUniform(randomness('key', 64));
    const blinded = blind(group, batchOf(1));
    const evaluation = blindEvaluate(group, key, blinded);
    const ofVerifier = summedBy((on) => verifyEvaluation(on, group.multiplyBase(key), blinded, evaluation));
    const summed = summedBy((on) => blindEvaluate(on, key, blinded));
    expect(summed).toHaveLength(4);
    expect(ofVerifier).toEqual(expect.arrayContaining(summed));
  });

  it('of a Pedersen commitment are all multiplied, zeros too', () => {
    let multiplications = 0;
    const counting = {
      multiply: () => {
        multiplications++;
        return ZERO;
      },
    } as unknown as GroupPoint;
    linearCombination([counting, counting, counting], [0n, 7n, 0n]);
    expect(multiplications).toBe(3);
  });
});
