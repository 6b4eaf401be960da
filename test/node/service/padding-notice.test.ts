import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { RecordReader } from '../../../src/node/reconciliation/record-reader.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { datasetOf } from '../../mutation/attacks/profiles.js';

it('a node under private adds a notice of a long row to the records that it reads', async () => {
  const dataset = datasetOf({ short: 'x', long: 'x'.repeat(9000) });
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
  const read = await reader.read(0, 0, memoryBases(manifest).empty);
  await reader.close();
  expect(read?.notices).toEqual([expect.stringContaining('the row with the key "long"')]);
});
