import { expect, it } from 'vitest';
import { defineSchema, reconcile } from '../../../../src/index.js';

const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, amount: { type: 'decimal', scale: 2, tolerance: '0.05' } },
});
const AMOUNTS = {
  a: '10.00',
  b: '10.00',
  c: '10.00',
  d: '10.00',
  e: '10.00',
  near: '10.01',
  wrong: '999.00',
};

it.each([
  [{}, { agreed: ['a', 'b', 'c', 'd', 'e'], near: ['near'], other: ['wrong'], none: ['lacking'] }],
  [
    { reportOf: 'wrong', profile: 'shared' } as const,
    { agreed: ['a', 'b', 'c', 'd', 'e'], hidden: ['near'], other: ['wrong'], none: ['lacking'] },
  ],
])('the break of a missing row calls only the agreed record agreed, with %j', async (options, expected) => {
  const common = { id: 'common', amount: '1.00' };
  const held = Object.entries(AMOUNTS).map(([bank, amount]) => [bank, [common, { id: 'x', amount }]]);
  const datasets = { ...Object.fromEntries(held), lacking: [common] };
  const { breaks } = await reconcile({ schema, datasets, faults: 1, ...options });
  const { sides } = breaks.find(({ dissenters }) => dissenters.includes('lacking'))!;
  expect(Object.fromEntries(sides.map(({ holds, banks }) => [holds, banks]))).toEqual(expected);
});
