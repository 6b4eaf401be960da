// Tests the limit on skipped seals, with histories that are too large for the published vectors.
import { bls12_381 } from '@noble/curves/bls12-381.js';
import { expect, it } from 'vitest';
import { oncePerProcess } from '../runner/cache.js';
import { cachedBls } from './cached-noble.js';
import { historyWithSkippedSeals } from './generator/histories.js';
import { SKIPPED_SEALS_CHECK } from './redundant-checks.js';
import { removeEachCheck } from './removed-checks.js';
import { solo, suite } from './signing.js';
import { ours, verdictOf } from './verifiers.js';

/** Stands in for noble, whose 2,000 pairings would take minutes. The only bank has exactly one signature of a message. */
function recomputingBls() {
  const sign = oncePerProcess((message: Uint8Array) =>
    solo.secrets[0]!.use('bls', (key) => suite.bls.sign(key, message)),
  );
  const longSignatures = {
    hash: (message: Uint8Array, tag: string) =>
      tag.startsWith('BLS_POP') ? solo.manifest.banks[0]!.possession : sign(message),
    verify: (signature: Uint8Array, expected: Uint8Array) => Buffer.compare(signature, expected) === 0,
  };
  return { '@noble/curves/bls12-381.js': { bls12_381: { G1: cachedBls(bls12_381).G1, longSignatures } } };
}

it('both verifiers accept 1,000 skipped seals, and refuse 1,001', {
  tags: 'long',
  timeout: 1_200_000,
}, async () => {
  const input = historyWithSkippedSeals(1001);
  const above = { name: 'above the limit', kind: 'history', input, valid: false } as const;
  const at = { ...above, name: 'at the limit', input: { ...input, seals: input.seals.slice(0, -1) } };
  const accepted = await verdictOf(ours, at);
  expect(accepted).toMatchObject({ valid: true, facts: { lastEpoch: 1000 } });
  expect(await verdictOf(ours, above)).toMatchObject({
    valid: false,
    error: { code: 'RECONFIGURATION_RECOVERY_INVALID' },
  });

  const { checks, unneeded } = await removeEachCheck([above, { ...at, ...accepted }], recomputingBls());
  expect(checks).toContain(SKIPPED_SEALS_CHECK);
  expect(unneeded).not.toContain(SKIPPED_SEALS_CHECK);
});
