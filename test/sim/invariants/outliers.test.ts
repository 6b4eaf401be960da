import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { shareRecords } from '../../../src/sim/datasets/share-records.js';
import { findOutliers } from '../../../src/sim/invariants/inclusion.js';
import '../../seeded.js';
import { FACTS } from './checker-fixture.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
});

/** The balance of each account at one bank, or null if the bank lacks the account. */
type Balances = readonly (bigint | null)[];

const ACCOUNTS = 6;
const BANKS = 7;

const datasetOf = (balances: Balances): Dataset =>
  Dataset.fromRecords(
    schema,
    balances.flatMap((balance, account) => (balance === null ? [] : [[BigInt(account), balance]])),
  );

/** Finds the outliers by comparing the raw cells of all pairs of honest banks. */
function outliersOfAllPairs(
  tables: readonly Balances[],
  honest: readonly number[],
  faults: number,
  limit: number,
): number[] {
  const distance = (a: number, b: number): number =>
    tables[a]!.filter((balance, account) => balance !== tables[b]![account]).length;
  return honest.filter((bank) => honest.filter((other) => distance(bank, other) > limit).length > faults);
}

describe('the search for outliers', () => {
  it('finds the same banks as a comparison of all pairs, whether or not the datasets share a store', () => {
    const balances = fc.array(fc.constantFrom(1n, 1n, 1n, 2n, null), {
      minLength: ACCOUNTS,
      maxLength: ACCOUNTS,
    });
    const scenario = fc.record({
      tables: fc.array(balances, { minLength: BANKS, maxLength: BANKS }),
      honest: fc.subarray([...Array(BANKS).keys()], { minLength: 2 }),
      faults: fc.nat(2),
      maxDifferences: fc.nat(ACCOUNTS),
    });
    let mixedRuns = 0;
    fc.assert(
      fc.property(scenario, ({ tables, ...facts }) => {
        const expected = outliersOfAllPairs(tables, facts.honest, facts.faults, facts.maxDifferences);
        const datasets = tables.map(datasetOf);
        for (const given of [datasets, shareRecords(schema, datasets)]) {
          expect([...findOutliers({ ...FACTS, ...facts }, given)]).toEqual(expected);
        }
        if (expected.length > 0 && expected.length < facts.honest.length) mixedRuns++;
      }),
      { numRuns: 300 },
    );
    expect(mixedRuns).toBeGreaterThan(30);
  });

  it.each([
    [3, [1, 2]],
    [4, []],
  ])(
    'compares two banks that are close to the first but not to each other: limit %i',
    (maxDifferences, outliers) => {
      const tables = [
        [1n, 1n, 1n, 1n],
        [2n, null, 1n, 1n],
        [1n, 1n, 2n, null],
      ];
      const facts = { ...FACTS, honest: [0, 1, 2], faults: 0, maxDifferences };
      expect([...findOutliers(facts, tables.map(datasetOf))]).toEqual(outliers);
    },
  );
});
