import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { outdatedFields } from '../../../src/sim/invariants/newest-values.js';

const schema = defineSchema({
  name: 'limits',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    limit: { type: 'integer', resolve: { latest: 'day' } },
    day: { type: 'integer', optional: true },
  },
});

/** Reads records such as `9@2`, which has the limit 9 on day 2. */
const recordsOf = (text: string) =>
  text.split(' ').map((record) => [1n, ...record.split('@').map((cell) => (cell ? BigInt(cell) : null))]);

it.each([
  ['two banks date another value later', '1@1 1@1 1@1 9@2 9@3', 1n, [1]],
  ['the row has that value', '1@1 1@1 1@1 9@2 9@3', 9n, []],
  ['the field is unresolved', '1@1 1@1 1@1 9@2 9@3', undefined, []],
  ['only one bank has the newer value', '1@1 1@1 1@1 9@2', 1n, []],
  ['two banks have different newer values', '1@1 1@1 1@1 8@2 9@2', 1n, []],
  ['the dates are equal', '1@2 1@1 1@1 9@2 9@2', 1n, []],
  ['one of two holders has no date', '1@1 1@1 1@1 9@2 9@', 1n, []],
])('the check of `latest` with f = 1, if %s', (_, records, limit, outdated) => {
  expect(outdatedFields({ schema, faults: 1 }, recordsOf(records), [1n, limit, 1n])).toEqual(outdated);
});
