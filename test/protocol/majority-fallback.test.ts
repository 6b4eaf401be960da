import { expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { resultRows } from '../../src/protocol/model/outcome/result.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../src/sim/index.js';
import { idsOf } from '../campaign/epochs/inputs.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';

const cryptography = await loadCryptography({ hasRealVrf: true });
const schema = parseSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    balance: { type: 'integer', resolve: 'median' },
    rate: { type: 'integer', resolve: 'trimmed-mean' },
  },
});

it('three equal numbers outvote an outlier among seven banks', () => {
  const { suite, keysOf } = cryptography();
  const honest = [[1n, 100n, 100n]];
  const tables = [honest, honest, honest, [], [], [], [[1n, 9999n, 9999n]]];
  const simulation = new SimulatedConsortium({
    schema,
    banks: idsOf(7).map((id, i) => ({ id, dataset: Dataset.fromRecords(schema, tables[i]!) })),
    faults: 2,
    adversaries: new Map(),
    network: networkPreset('synchronous', { banks: 7 }),
    suite,
    seed: 1,
    keys: idsOf(7).map(keysOf),
  });
  expect([...resultRows(simulation.runEpoch().sealed[0]!.outcome!)][0]!.values).toEqual([1n, 100n, 100n]);
  expect(simulation.checker.violations).toEqual([]);
});
