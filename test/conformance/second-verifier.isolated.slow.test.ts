import { describe, expect, it } from 'vitest';
import { compareVerifiers, vectorsWithout } from './differential.js';
import { loadSecondVerifier, OMITTED } from './second-verifier.isolated.js';
import { verdictOf } from './verifiers.js';

const second = await loadSecondVerifier();

describe('the second verifier', () => {
  it.each(vectorsWithout(OMITTED))('passes $name', async (vector) => {
    const { valid, facts, reason } = vector;
    expect(await verdictOf(second, vector), reason).toEqual(
      valid ? { valid, facts } : { valid, error: expect.any(Error) },
    );
  });

  it('agrees with ours on 300 altered documents', async () => {
    const { faults } = await compareVerifiers(second, { count: 300, seed: 2, omitted: OMITTED });
    expect(faults.slice(0, 3), `${faults.length} differences`).toEqual([]);
  });
});
