import { expect, it, vi } from 'vitest';
import { defineSchema, reconcile } from '../src/index.js';
import type { DryRunSetup } from '../src/virtual/options.js';

// The raised limits normally prevent these cases.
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
