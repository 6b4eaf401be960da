import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { reconcile } from '../../../src/reconcile.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'integer' }, opened: { type: 'date' } },
});
const rows = [{ account: 1, opened: '2024-12-31' }];
const dataset = Dataset.fromObjects(schema, rows);
const four = { a: dataset, b: dataset, c: dataset, d: dataset };
/** Calls `reconcile` with options that no compiler has checked, as a JavaScript caller may. */
const reconciling = (options: object): Promise<unknown> => reconcile(options as never);

describe('validation before a run', () => {
  it.each<[string, () => Promise<unknown>, string]>([
    [
      'a misspelt option',
      () => simulationReport({ bank: 4 } as never),
      'bank is not an option; did you mean "banks"?',
    ],
    [
      'another one',
      () => reconciling({ schema, datasets: four, fault: 1 }),
      'fault is not an option; did you mean "faults"?',
    ],
    ['no banks', () => reconciling({ schema, datasets: {} }), 'with at least one bank'],
    ['nothing at all', () => reconciling({}), 'schema is not a schema'],
    [
      'a promise of rows',
      () => reconciling({ schema, datasets: { a: Promise.resolve(rows) } }),
      'has "a", which is neither a list of rows nor a Dataset: await a promise',
    ],
    [
      'an unknown mode',
      () => reconciling({ schema, datasets: four, statistics: 'all' }),
      'statistics is "all", not one of none, on',
    ],
    [
      'an unknown network',
      () => simulationReport({ network: 'slow' as never }),
      'network is "slow", not one of',
    ],
    [
      'a negative number of faults',
      () => reconciling({ schema, datasets: four, faults: -1 }),
      'both must be whole numbers',
    ],
  ])('refuses %s with a descriptive error', async (_, run, text) => {
    await expect(run()).rejects.toThrow(text);
    await expect(run()).rejects.toMatchObject({ name: 'ConcordatError' });
  });
});
