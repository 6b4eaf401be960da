import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { RecordReader } from '../../../src/node/records/record-reader.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { datasetOf } from '../../attacks/profiles.js';

/** Returns the reader of a node under private, whose program supplies this dataset. */
async function readerOf(dataset: Dataset) {
  const { manifest } = createConsortium({
    name: 'notes',
    ids: [...'abcd'],
    faults: 1,
    schema: dataset.schema,
    suite: await loadSuite(),
    random: new Random(1),
    oprf: {},
  });
  const reader = new RecordReader(
    manifest,
    {
      config: { bank: 'a', directory: tmpdir() },
      records: { read: () => dataset },
    } as never,
    { accept: () => {} } as never,
  );
  return { reader, base: memoryBases(manifest).empty };
}

it('a node under private adds a notice of a long row to the records that it reads', async () => {
  const { reader, base } = await readerOf(datasetOf({ short: 'x', long: 'x'.repeat(9000) }));
  const read = await reader.read(0, 0, base);
  await reader.close();
  expect(read?.notices).toEqual([expect.stringContaining('the row with the key "long"')]);
});

it('a node drops the records that it decoded for an epoch once that is sealed', async () => {
  const { reader, base } = await readerOf(datasetOf({ one: 'x', two: 'y' }));
  const { store, rows } = (await reader.read(0, 0, base))!.claims.records;
  const entry = store.entry(rows[0]!);
  expect(store.entry(rows[0]!)).toBe(entry);
  reader.rebase(base);
  expect(store.entry(rows[0]!)).not.toBe(entry);
  expect(store.entry(rows[0]!)).toEqual(entry);
  await reader.close();
});
