import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { verifySeal } from '../../src/protocol/model/seal/verify-seal.js';
import { reconcile } from '../../src/reconcile.js';
import { simulationReport } from '../../src/sim/simulate/generated-plan.js';
import { createConsortium, freshKeys } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});
const copyOf = (balance: string) => Dataset.fromObjects(schema, [{ account: 1, balance }]);
const ids = ['north', 'south', 'east', 'west'];
const datasets = Object.fromEntries(ids.map((id, i) => [id, copyOf(i < 3 ? '12.50' : '99.00')]));
type Manifest = Awaited<ReturnType<typeof reconcile>>['manifest'];
const keysOf = ({ banks }: Manifest): string[] =>
  banks.flatMap(({ bls, identity, vrf, x25519 }) => [bls, identity, vrf, x25519]);

describe('reconcile', () => {
  it('draws keys that no other run has', async () => {
    const seeded = await Promise.all([1, 0].map((seed) => reconcile({ schema, datasets, seed })));
    const drawn = [await reconcile({ schema, datasets }), await reconcile({ schema, datasets })];
    const known = new Set(seeded.flatMap(({ manifest }) => keysOf(manifest)));
    const keys = drawn.flatMap(({ manifest }) => keysOf(manifest));
    expect(new Set(keys).size).toBe(2 * 4 * 4);
    for (const key of keys) expect(known.has(key)).toBe(false);
    for (const { rows } of drawn) expect(rows).toEqual([{ account: 1n, balance: '12.50' }]);
    const ofConsortium = [...seeded, ...drawn].map(({ manifest }) => manifest.consortiumId);
    expect(new Set(ofConsortium).size).toBe(4);
  });

  it('is deterministic for a seed, and refuses an invalid seed', async () => {
    const [once, again] = [
      await reconcile({ schema, datasets, seed: 1 }),
      await reconcile({ schema, datasets, seed: 1 }),
    ];
    expect(again.manifest).toEqual(once.manifest);
    expect(again.seal).toEqual(once.seal);
    for (const seed of [-1, 0.5, Number.NaN])
      await expect(reconcile({ schema, datasets, seed })).rejects.toMatchObject({ code: 'OPTION_INVALID' });
  });

  it('marks its manifest as a dry run, with a seed and without, and its seal says so', async () => {
    for (const seed of [{}, { seed: 1 }]) {
      const { manifest, seal } = await reconcile({ schema, datasets, ...seed });
      expect(manifest.dryRun).toBe(true);
      expect((await verifySeal(manifest, seal)).dryRun).toBe(true);
    }
  });
});

describe('a consortium with all keys in one process', () => {
  it('is a dry run whatever the keys, also where they were drawn', async () => {
    const suite = defaultSuite(await loadBls());
    const common = { name: 'four', ids, faults: 1, schema, suite, random: new Random(1) };
    const keys = ids.map(() => freshKeys(suite.bls));
    for (const { manifest } of [createConsortium(common), createConsortium({ ...common, keys })])
      expect(manifest.dryRun).toBe(true);
    expect(new Set(keys.map(({ publicKeys }) => publicKeys.identity.join())).size).toBe(4);
  });
});

describe('simulate', () => {
  it('uses seed 1 by default', async () => {
    const small = { banks: 4, records: 20 };
    const [left, said] = [await simulationReport(small), await simulationReport({ ...small, seed: 1 })];
    expect(left.seed).toBe(1);
    const untimed = { durationMs: 0, processorTime: null };
    expect({ ...left, ...untimed }).toEqual({ ...said, ...untimed });
  });
});
