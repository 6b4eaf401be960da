import { expect, it, onTestFinished, vi } from 'vitest';
import * as backends from '../src/crypto/bls/load.js';
import { defineSchema, reconcile, verifySeal } from '../src/index.js';
import type { DryRunSetup } from '../src/virtual/options.js';

// The raised limits normally prevent the cases in which reconcile throws.
vi.mock('../src/virtual/raise-limits.js', () => ({
  withRaisedLimits: (setup: DryRunSetup) => ({
    ...setup,
    manifestParameters: { ...setup.manifestParameters, maxDifferences: 32 },
  }),
}));

const schema = defineSchema({
  name: 'ids',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
const full = Array.from({ length: 40 }, (_, id) => ({ id }));

it.each([
  ['a bank is left out', { north: full, south: full, west: [] }, ['west']],
  ['the banks do not agree', { north: full, west: [] }, ['north', 'west']],
])('reconcile throws if %s', async (_, datasets, banks) => {
  await expect(reconcile({ schema, datasets, seed: 1 })).rejects.toMatchObject({
    detail: { code: 'BANKS_LEFT_OUT', banks },
  });
});

it.each([
  ['with', { seed: 1 }],
  ['without', {}],
])(
  'reconcile %s a seed proves the possession of keys only when the manifest is first read',
  async (_, seed) => {
    const bls = await backends.loadBls();
    const provePossession = vi.fn(bls.provePossession);
    const loadBls = vi.spyOn(backends, 'loadBls').mockResolvedValue({ ...bls, provePossession });
    onTestFinished(() => loadBls.mockRestore());

    const result = await reconcile({ schema, datasets: { north: full, south: full }, ...seed });
    expect(provePossession).not.toHaveBeenCalled();
    expect(result.manifest).toBe(result.manifest);
    expect(provePossession).toHaveBeenCalledTimes(2);
    expect(await verifySeal(result.manifest, result.seal)).toMatchObject({ dryRun: true });
  },
);
