import { describe, expect, it } from 'vitest';
import { reconcile } from '../../src/index.js';
import { compareVerifiers, vectorsWithout } from './differential.js';
import { tableOfLength } from './generator/tables.js';
import { REDUNDANT_CHECKS, SKIPPED_SEALS_CHECK } from './redundant-checks.js';
import { removeEachCheck } from './removed-checks.js';
import { CACHED_MODULES, loadSecondVerifier, OMITTED } from './second-verifier.isolated.js';
import { DIRECTORY, OWNED, range } from './signing.js';
import { DOCUMENT_KINDS, type Vector } from './vectors.js';
import { ours, verdictOf } from './verifiers.js';

const second = await loadSecondVerifier();

describe('the second verifier', () => {
  it.each(vectorsWithout(OMITTED))('passes $name', async (vector) => {
    const { valid, facts, reason } = vector;
    expect(await verdictOf(second, vector), reason).toEqual(
      valid ? { valid, facts } : { valid, error: expect.any(Error) },
    );
  });

  it('fails a vector without any one of its checks, unless that check is listed with a reason', {
    tags: 'long',
  }, async () => {
    const { checks, unneeded } = await removeEachCheck(vectorsWithout(OMITTED), CACHED_MODULES);
    expect(checks.size).toBeGreaterThan(150);
    expect(unneeded.sort()).toEqual([...Object.keys(REDUNDANT_CHECKS), SKIPPED_SEALS_CHECK].sort());
  });

  it('accepts a table with two frames of leaves, as ours does', async () => {
    const question = { name: 'two frames', kind: 'table', input: tableOfLength(4096) } as const;
    for (const verifier of [ours, second])
      expect(await verdictOf(verifier, question)).toMatchObject({ valid: true, facts: { rows: 4096 } });
  });

  it('agrees with ours on 100 altered documents of tables with owners', async () => {
    const only = ({ name }: Vector) => name.includes('/owners');
    const { faults } = await compareVerifiers(second, { count: 100, seed: 4, omitted: OMITTED, only });
    expect(faults.slice(0, 3), `${faults.length} differences`).toEqual([]);
  });

  it('accepts the receipts of a real run with owners, as ours does', async () => {
    const row = (account: string) => ({ account, branch: 7, name: 'Ada' });
    // Half of the banks hold each of these keys, which nobody owns, so they stay undecided.
    const tied = range(6).map((number) => `DE99${number}`);
    const [a, b] = [[row('DE10001'), ...tied.map(row)], tied.map(row)];
    const result = await reconcile({
      schema: DIRECTORY,
      datasets: { a, b, c: [row('DE30001')], d: [row('DE10002')] },
      owners: OWNED.parameters.owners,
      profile: 'shared',
      seed: 1,
    });
    const states = [['DE30001', 'present'], ['DE10002', 'absent'], ...tied.map((key) => [key, 'undecided'])];
    for (const [account, state] of states) {
      const receipt = await result.receipt({
        key: { branch: 7, account: account! },
        absent: state === 'absent',
      });
      const question = {
        name: account!,
        kind: 'receipt',
        input: { manifest: result.manifest, receipt },
      } as const;
      for (const verifier of [ours, second]) {
        expect(await verdictOf(verifier, question)).toMatchObject({
          valid: true,
          facts: { claim: { state } },
        });
      }
    }
  });

  it('agrees with ours on 300 altered documents', async () => {
    const { faults } = await compareVerifiers(second, { count: 300, seed: 2, omitted: OMITTED });
    expect(faults.slice(0, 3), `${faults.length} differences`).toEqual([]);
  });
});

it('the second verifier agrees with ours on 10,000 altered documents', {
  tags: 'long',
  timeout: 1_200_000,
}, async () => {
  const seed = Number(process.env.SEED ?? 3);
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
