import { expect, it } from 'vitest';
import { defineSchema, reconcile } from '../../../../src/index.js';

const schema = defineSchema({
  name: 'x',
  version: 1,
  absence: 'abstain',
  key: ['k'],
  fields: { k: { type: 'integer' } },
});
const rows = (length: number) => Array.from({ length }, (_, k) => ({ k }));

it.each([
  [3, [{ bank: 'whole', keys: 17, cause: 'no-common-keys' }]],
  [19, [{ bank: 'whole', keys: 1, cause: 'no-common-keys' }]],
  [20, []],
])('a file of 20 keys beside one that is cut to %i has the uncompared records %j', async (kept, listed) => {
  const { notCompared } = await reconcile({ schema, datasets: { whole: rows(20), cut: rows(kept) } });
  expect(notCompared).toEqual(listed);
});
