import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { commonRowsLoader } from '../../../src/data/records/common-rows.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { reconcile } from '../../../src/reconcile.js';
import { setUpReconcile } from '../../../src/virtual/options.js';

const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id', 'leg'],
  fields: {
    id: { type: 'integer' },
    leg: { type: 'string' },
    amount: { type: 'decimal', scale: 2, optional: true },
    at: { type: 'timestamp', optional: true },
  },
});
const rowsOf = (length: number) => Array.from({ length }, (_, id) => ({ id, leg: 'a', amount: '1' }));
const withEast = (east: unknown) => ({
  north: rowsOf(3),
  east: east as never[],
  south: rowsOf(3),
  west: rowsOf(3),
});
const outcomeOf = (loading: Promise<Dataset>) =>
  loading.then(
    ({ entries }) => entries,
    ({ message, detail }) => ({ message, detail }),
  );

it('stores each distinct row of a dry run once, in any order and even if the first bank lacks it', async () => {
  const datasets = { a: rowsOf(2), b: rowsOf(5).reverse(), c: rowsOf(5).values(), d: new Set(rowsOf(4)) };
  const { banks } = await setUpReconcile({ schema, datasets });
  expect(banks.map(({ dataset }) => dataset.size)).toEqual([2, 5, 5, 4]);
  expect(banks.map(({ dataset }) => dataset.store.size)).toEqual([5, 5, 5, 5]);
});

it('gives each bank the records or the error of a separate load, also for rows that only look alike', async () => {
  const variation = fc.constantFrom<object>(
    ...[1, '1', 1n, '01', 2, 3, 'x', [1]].map((id) => ({ id })),
    ...[1, 'é', 'e\u0301', null].map((leg) => ({ leg })),
    ...[1, '1.0', '2', '', null, 'null', undefined].map((amount) => ({ amount })),
    ...[new Date(1), new Date(2), 1, 1n, '1'].map((at) => ({ at })),
    { extra: 1 },
  );
  const row = fc
    .array(variation, { maxLength: 2 })
    .map((changes) => Object.assign({ id: 1, leg: '1', amount: '1' }, ...changes));
  await fc.assert(
    fc.asyncProperty(fc.array(fc.array(row, { maxLength: 3 }), { minLength: 20 }), async (banks) => {
      const load = commonRowsLoader(schema);
      for (const rows of banks)
        expect(await outcomeOf(load(rows))).toEqual(await outcomeOf(Dataset.fromAsync(schema, rows)));
    }),
    { seed: 1, numRuns: 60 },
  );
});

it.each([
  [
    { leg: 'a,1', amount: '2' },
    { leg: 'a', amount: '1,2' },
  ],
  [{ at: new Date(1) }, { at: '1' }],
])('does not take %j for the invalid %j', async (valid, invalid) => {
  const load = commonRowsLoader(schema);
  await load([{ id: 1, leg: 'a', ...valid }]);
  await expect(load([{ id: 1, leg: 'a', ...invalid }])).rejects.toMatchObject({
    code: 'DATASET_ROW_INVALID',
  });
});

it('reads a reused row object and a mutated Date as they are when they are yielded', async () => {
  const row = { id: 0, leg: 'a', at: new Date(0) };
  function* rowsAt(time: number) {
    row.at.setTime(time);
    for (row.id = 0; row.id < 3; row.id++) yield row;
  }
  const load = commonRowsLoader(schema);
  for (const time of [1, 2, 1]) {
    const { entries, store } = await load(rowsAt(time));
    expect(entries).toEqual(Dataset.fromObjects(schema, rowsAt(time)).entries);
    expect(store.size).toBeLessThanOrEqual(6);
  }
});

it.each([
  [{}, { code: 'DATASET_DUPLICATE_KEY', earlier: 2, identical: true }],
  [{ amount: '2' }, { code: 'DATASET_DUPLICATE_KEY', earlier: 2, identical: false }],
  [{ amount: 1 }, { code: 'DATASET_ROW_INVALID' }],
])('names the bank and its own row numbers if a common row is repeated with %j', async (change, detail) => {
  const datasets = withEast([...rowsOf(3).reverse(), { ...rowsOf(1)[0], ...change }]);
  await expect(reconcile({ schema, datasets })).rejects.toMatchObject({
    detail: { ...detail, bank: 'east', row: 3 },
  });
});

it('lets a timer abort the reading of rows that are all known, and closes their source', async () => {
  const controller = new AbortController();
  const load = commonRowsLoader(schema, controller.signal);
  await load(rowsOf(9000));
  const source = Object.assign(rowsOf(9000).values(), { return: vi.fn() });
  setTimeout(() => controller.abort('timer'), 0);
  await expect(load(source)).rejects.toBe('timer');
  expect(source.return).toHaveBeenCalledOnce();
  expect(source.next().done).toBe(false);
});

it('takes an async source only as a dataset, with the result and the progress of its rows', async () => {
  async function* cursor() {
    yield* rowsOf(4);
  }
  const run = async (east: unknown) => {
    const onProgress = vi.fn();
    const { rows, breaks, seal } = await reconcile({ schema, datasets: withEast(east), seed: 1, onProgress });
    return { rows, breaks, seal, progress: onProgress.mock.calls };
  };
  await expect(run(cursor())).rejects.toThrow('Dataset.fromAsync');
  expect(await run(rowsOf(4))).toEqual(await run(await Dataset.fromAsync(schema, cursor())));
});
