import { expect, it } from 'vitest';
import { compareVerifiers } from './differential.js';
import { loadSecondVerifier, OMITTED } from './second-verifier.isolated.js';
import { DOCUMENT_KINDS } from './vectors.js';

const seed = Number(process.env.SEED ?? 3);

it('the second verifier agrees with ours on 10,000 altered documents', { timeout: 1_200_000 }, async () => {
  const second = await loadSecondVerifier();
  const { faults, counts } = await compareVerifiers(second, { count: 10_000, seed, omitted: OMITTED });
  expect(faults.slice(0, 3), `${faults.length} differences with SEED=${seed}`).toEqual([]);
  // Agreement would show little if every document failed at its form or its signatures.
  for (const outcome of [
    ...DOCUMENT_KINDS.map((kind) => `${kind} resigned valid`),
    'seal resigned SEAL_HEADER_INVALID',
    'seal summarised SEAL_COMMIT_INVALID',
    'history resigned SEALED_EPOCH_INVALID',
    'receipt resigned RECEIPT_NOT_PROVEN',
  ])
    expect(counts[outcome], outcome).toBeGreaterThan(0);
});
