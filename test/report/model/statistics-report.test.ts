import { describe, expect, it } from 'vitest';
import { DEFAULT_PARAMETERS, type StatisticsMode } from '../../../src/consortium/manifest/parameters.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { columnStatistics, type OpenedStatistics } from '../../../src/data/records/statistics.js';
import { statisticsReport } from '../../../src/report/model/statistics-report.js';

const schema = defineSchema({
  name: 'datasets',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    name: { type: 'string' },
    amount: { type: 'decimal', scale: 2, optional: true },
    pieces: { type: 'integer' },
  },
});
const datasetOf = (...rows: [bigint, bigint | null, bigint][]): Dataset =>
  Dataset.fromRecords(
    schema,
    rows.map(([id, amount, pieces]) => [id, 'x', amount, pieces]),
  );
const report = (opened: OpenedStatistics | null, statistics: StatisticsMode = 'on') =>
  statisticsReport({ schema, parameters: { ...DEFAULT_PARAMETERS, statistics } }, opened);

/** Returns the opened statistics of these datasets. */
function opened(...datasets: Dataset[]): OpenedStatistics {
  const each = datasets.map(columnStatistics);
  return {
    banks: datasets.map((_, i) => `bank-${i}`),
    totals: each[0]!.map((_, i) => each.reduce((sum, own) => sum + own[i]!, 0n)),
  };
}

describe('statistics as a report has them', () => {
  it('are count, sum and mean of every numeric field outside the key, in the field’s scale', () => {
    const found = report(opened(datasetOf([1n, 1250n, 3n], [2n, null, 4n]), datasetOf([1n, 1n, 4n])));
    expect(found).toEqual({
      mode: 'on',
      basis: 'as declared by the banks',
      banks: ['bank-0', 'bank-1'],
      fields: [
        { field: 'amount', count: '2', sum: '12.51', mean: '6.26' },
        { field: 'pieces', count: '3', sum: '11', mean: '4' },
      ],
    });
  });

  it('have means rounded half to even, below zero too, and none where there are no values', () => {
    const mean = (...amounts: bigint[]) =>
      report(opened(datasetOf(...amounts.map((a, i): [bigint, bigint, bigint] => [BigInt(i), a, 0n]))))!
        .fields[0]!.mean;
    expect([mean(1n, 2n), mean(3n, 4n), mean(-1n, -2n), mean(-3n, -4n), mean(1n, 1n, 2n)]).toEqual([
      '0.02',
      '0.04',
      '-0.02',
      '-0.04',
      '0.01',
    ]);
    expect(report(opened(datasetOf([1n, null, 0n])))!.fields[0]).toMatchObject({ count: '0', mean: null });
  });

  it('handle impossible totals from a Byzantine bank', () => {
    const totals = [-5n, 2n ** 250n, 1n, 0n, 7n, 0n];
    expect(report({ banks: ['a'], totals })!.fields).toEqual([
      { field: 'amount', count: '-5', sum: `${2n ** 250n / 100n}.24`, mean: null },
      { field: 'pieces', count: '0', sum: '7', mean: null },
    ]);
    expect(report({ banks: [], totals: [] })!.fields[0]).toMatchObject({
      count: '0',
      mean: null,
    });
  });

  it('are null where nothing was opened', () => expect(report(null)).toBeNull());
});
