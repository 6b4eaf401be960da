import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { shareRecords } from '../../../src/sim/datasets/share-records.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, balance: { type: 'integer' } },
});

it('stores each distinct record once, and leaves every dataset’s records as they were', () => {
  const datasets = [100, 0, 90, 110].map((size, bank) =>
    Dataset.fromObjects(
      schema,
      Array.from({ length: size }, (_, id) => ({ id, balance: id === 7 ? bank : 0 })),
    ),
  );
  const shared = shareRecords(schema, datasets);
  expect(shared.map(({ entries }) => entries)).toEqual(datasets.map(({ entries }) => entries));
  expect(shared.map(({ store }) => store.size)).toEqual([112, 112, 112, 112]);
});
