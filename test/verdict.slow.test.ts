// `isClean` on every kind of result. The campaigns of verdicts judge it on drawn files.

import { afterAll, expect, it } from 'vitest';
import { defineSchema, reconcile } from '../src/index.js';
import { simulate } from '../src/sim/index.js';
import { concordat } from './cli/built.js';
import { Folder } from './cli/folder.js';
import { create } from './testing/test-consortium-fixture.js';

const fields = { id: { type: 'string' }, balance: { type: 'decimal', scale: 2, tolerance: '0.05' } } as const;
const definition = { name: 'accounts', version: 1, absence: 'abstain', key: ['id'], fields } as const;
const schema = defineSchema(definition);
const copyOf = (balance: string, id = 'x') => [{ id, balance }];
const right = copyOf('7.00');

const folder = new Folder();
afterAll(() => folder.remove());

it.each([
  [true, 'equal copies', [right, right]],
  [true, 'a difference within the tolerance', [right, copyOf('7.01')]],
  [false, 'a difference beyond the tolerance', [right, copyOf('7.06')]],
  [false, 'an outvoted bank', [right, right, right, copyOf('9.00')]],
  [false, 'copies without a common key', [right, copyOf('7.00', 'y')]],
  [false, 'an empty copy', [right, []]],
  [false, 'only empty copies', [[], []]],
])('the library, the JSON and --max-breaks 0 all say %s for %s', async (expected, _, copies) => {
  const datasets = Object.fromEntries(copies.map((rows, i) => [`bank${i}`, rows]));
  const files = Object.entries(datasets).map(([bank, rows]) => {
    const lines = rows.map(({ id, balance }) => `${id},${balance}\n`);
    return folder.write(`${bank}.csv`, `id,balance\n${lines.join('')}`);
  });
  const options = ['--schema', folder.write('schema.json', definition), '--json', '--max-breaks', '0'];

  const { code, stdout } = await concordat(folder.path, 'reconcile', ...options, ...files);
  expect(JSON.parse(stdout)).toMatchObject({ isClean: expected, agreement: true });
  expect(code).toBe(expected ? 0 : 1);
  expect((await reconcile({ schema, datasets, seed: 1 })).isClean).toBe(expected);
});

it('a simulation of equal copies is clean, unless a bank is silent', async () => {
  const equal = { schema, datasets: { north: right, south: right, east: right, west: right }, seed: 1 };
  expect((await simulate(equal)).isClean).toBe(true);
  expect(await simulate({ ...equal, adversaries: { west: 'silent' } })).toMatchObject({
    isClean: false,
    breaks: [],
  });
});

it('an epoch without a bank is not clean, for the others or for that bank', async () => {
  const consortium = await create();
  expect((await consortium.runEpoch()).isClean).toBe(true);

  consortium.crash('west');
  const without = await consortium.runEpoch();
  expect(without).toMatchObject({ isClean: false, breaks: [] });
  await consortium.runEpoch();

  const west = await consortium.restart('west');
  expect(await west.result(without.epoch)).toMatchObject({ isFetched: true, isClean: false, breaks: [] });
  expect((await consortium.runEpoch()).isClean).toBe(true);
});
