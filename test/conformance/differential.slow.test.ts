import { describe, expect, it } from 'vitest';
import { isConcordatError, verifyReceipt, verifySeal } from '../../src/verify.js';
import { compareVerifiers } from './differential.js';
import { KINDS } from './vectors.js';
import { ours, type Verifier } from './verifiers.js';

/** A verifier that misreports seals, refuses all histories, and believes the claim of any signed receipt. */
const faulty: Verifier = {
  verifyManifest: ours.verifyManifest,
  verifySeal: async (manifest, seal) => ({ ...(await verifySeal(manifest, seal)), next: '' }),
  verifyHistory: () => Promise.reject(new Error('refused')),
  verifyReceipt: (manifest, receipt) =>
    verifyReceipt(manifest, receipt).then(
      () => ours.verifyReceipt(manifest, receipt),
      (error) => (isConcordatError(error, 'RECEIPT_NOT_PROVEN') ? {} : Promise.reject(error)),
    ),
};

const { faults, counts } = await compareVerifiers(faulty, { count: 200, seed: 1 });

describe('the comparison of two verifiers', () => {
  it('finds wrong facts, a wrong refusal and a wrong acceptance, and nothing else', () => {
    const found = new Set(faults.map((fault) => `${fault.kind} ${fault.ours.valid} ${fault.theirs.valid}`));
    expect(found).toEqual(new Set(['seal true true', 'history true false', 'receipt false true']));
  });

  it.each(KINDS)('signs an altered %s well enough that it can be valid', (kind) => {
    expect(counts[`${kind} resigned valid`]).toBeGreaterThan(0);
  });
});
