import { expect, it } from 'vitest';
import { defineSchema } from '../../src/index.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { all } from './test-consortium-fixture.js';

const schema = defineSchema({
  name: 'notes',
  version: 1,
  key: ['id'],
  absence: 'vote',
  fields: { id: { type: 'integer' }, note: { type: 'string' } },
});

it('a test consortium writes a result that is too large to be sorted in memory', async () => {
  // The rows have 8.6 MB, and a node sorts 8 MiB in memory.
  const records = Array.from({ length: 8600 }, (_, id) => ({ id: BigInt(id), note: 'x'.repeat(1000) }));
  // A node would retry a failed write for ever.
  const failure = new AbortController();
  const onError = (error: Error) => failure.abort(error);
  await using consortium = await createTestConsortium({
    schema,
    banks: ['north'],
    profile: 'shared',
    records,
    onError,
  });
  const { north } = consortium.banks;

  const result = await north.result(await north.requestEpoch(), { signal: failure.signal });

  expect(result.state === 'complete' && (await all(result.rows))).toHaveLength(records.length);
});
