import { describe, expect, it } from 'vitest';
import { isConcordatError } from '../../src/verify.js';
import { alteredVectors } from './alterations.js';
import { compareVerifiers } from './differential.js';
import { DOCUMENT_KINDS, readVectors } from './vectors.js';
import { ours, type Verifier, verdictOf } from './verifiers.js';

/** A verifier that misreports seals, refuses all histories, and believes the claim of any signed receipt. */
const faulty: Verifier = {
  ...ours,
  verifySeal: async (...input) => ({ ...(await ours.verifySeal(...input)), next: '' }),
  verifyHistory: () => Promise.reject(new Error('refused')),
  verifyReceipt: (...input) =>
    Promise.resolve(ours.verifyReceipt(...input)).catch((error) =>
      isConcordatError(error, 'RECEIPT_NOT_PROVEN') ? {} : Promise.reject(error),
    ),
};

const { faults } = await compareVerifiers(faulty, { count: 200, seed: 1 });

describe('the comparison of two verifiers', () => {
  it('finds wrong facts, a wrong refusal and a wrong acceptance, and nothing else', () => {
    const found = new Set(faults.map((fault) => `${fault.kind} ${fault.ours.valid} ${fault.theirs.valid}`));
    expect(found).toEqual(new Set(['seal true true', 'history true false', 'receipt false true']));
  });

  it.each(DOCUMENT_KINDS)('signs an altered %s well enough that it can be valid', async (kind) => {
    const originals = readVectors().filter((vector) => vector.valid && vector.kind === kind);
    let refused = 0;
    for (const question of alteredVectors(originals, 1)) {
      if (question.alteration !== 'resigned') continue;
      if ((await verdictOf(ours, question)).valid) break;
      expect(++refused).toBeLessThan(100);
    }
  });
});
