// Runs the files of the embedding tutorial, side by side as a reader saves them.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { build } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { freeAddresses } from '../node/service/world.js';
import { transpiled } from './consumer.js';
import { blocksOf, textOf } from './documents.js';
import { installForShell } from './shell.js';

const blocks = blocksOf(textOf('docs/tutorials/embedding.md'));
const env = { ...process.env, CONCORDAT_PASSWORD: 'only for this test' };

let folder: Folder;
beforeAll(() => {
  build();
  folder = new Folder();
  installForShell(folder);
  for (const { title, code } of blocks)
    if (title !== '') folder.write(title.replace(/mts$/, 'mjs'), transpiled(code));
});
afterAll(() => folder.remove());

const run = (file: string, more = {}) =>
  promisify(execFile)(process.execPath, [file], { cwd: folder.path, env: { ...env, ...more } });

it('the service passes its test, and prints what the page says', async () => {
  const { stdout } = await run('service.test.mjs');
  expect(stdout).toBe(blocks.find(({ language }) => language === 'text')!.code);
});

const REVERSING = `
import { createTestConsortium } from 'concordat/testing';
import { correct, Database, datasetOf, schema } from './service.mjs';

const [ours, theirs] = [new Database(), new Database()];
const book = (db, id, balance) => (balance ? db.rows.set(id, { id, balance }) : db.rows.delete(id));
const consortium = await createTestConsortium({
  schema,
  banks: ['north', 'south', 'east', 'west'],
  profile: 'shared',
  records: (bank) => datasetOf((bank === 'north' ? ours : theirs).rows.values()),
});
const stories = JSON.parse(process.env.STORIES);
for (let night = 0; night < 4; night++) {
  const enter = (db, side) => {
    for (const [i, story] of stories.entries()) {
      if (night in (story[side] ?? {})) book(db, BigInt(10 + i), story[side][night]);
    }
  };
  enter(ours, 'ours');
  enter(theirs, 'theirs');
  await consortium.runEpoch();
  enter(ours, 'during');
  // A late service catches up after the last night, and is called once for each result.
  const calls = process.env.LATE ? (night === 3 ? 4 : 0) : 1;
  for (let call = 0; call < calls; call++) await correct(ours, consortium.banks.north);
}
await consortium.close();
console.log(JSON.stringify(stories.map((_, i) => ours.rows.get(BigInt(10 + i))?.balance ?? null)));
`;

it('the service never undoes the reversal of a correction, and still corrects a row that only lags', async () => {
  // The balances that are booked before each night's epoch, or between it and the corrections. Null deletes the row.
  const stories = [
    { ours: { 0: '1.00', 2: '1.00' }, theirs: { 0: '1.00', 1: '2.00' }, end: '1.00' },
    { ours: { 0: '1.00', 2: '1.00' }, theirs: { 0: '1.00', 1: '2.00', 2: '3.00' }, end: '1.00' },
    { ours: { 0: '1.00', 2: '1.00' }, theirs: { 0: '1.00', 1: null }, end: '1.00' },
    { ours: { 2: null }, theirs: { 1: '2.00' }, end: null },
    { ours: { 0: '1.00' }, theirs: { 0: '1.00', 1: '2.00', 2: '3.00', 3: '4.00' }, end: '4.00' },
    { ours: { 0: '1.00' }, theirs: { 0: '1.00', 1: '2.00', 2: '1.00' }, end: '1.00' },
    { ours: { 0: '1.00', 2: '1.00' }, during: { 1: '7.00' }, theirs: { 0: '1.00', 1: '2.00' }, end: '1.00' },
    { ours: { 0: '1.00', 2: '1.00' }, during: { 1: '2.00' }, theirs: { 0: '1.00', 1: '2.00' }, end: '1.00' },
  ];
  const { stdout } = await run(folder.write('reversing.mjs', REVERSING), {
    STORIES: JSON.stringify(stories),
  });
  const lines = stdout.trim().split('\n');
  expect(JSON.parse(lines.at(-1)!)).toEqual(stories.map(({ end }) => end));
  for (const id of [10, 11, 12, 13]) expect(lines).toContain(`for a person: { id: ${id}n } reversed`);
});

it('a late service applies no outdated correction', async () => {
  const stories = [
    { ours: { 0: '1.00', 2: '2.00', 3: '1.00' }, theirs: { 0: '1.00', 1: '2.00' }, end: '1.00' },
    { ours: { 0: '1.00' }, theirs: { 0: '1.00', 1: '2.00', 2: '3.00' }, end: '3.00' },
    { ours: { 0: '1.00' }, theirs: { 0: '1.00', 1: null, 2: '1.00' }, end: '1.00' },
  ];
  const { stdout } = await run(folder.write('late.mjs', REVERSING), {
    STORIES: JSON.stringify(stories),
    LATE: '1',
  });
  expect(JSON.parse(stdout.trim().split('\n').at(-1)!)).toEqual(stories.map(({ end }) => end));
});

const MIRRORING = `
import { createTestConsortium } from 'concordat/testing';
import { mirror, table } from './mirror.mjs';
import { schema } from './service.mjs';

let records = [{ id: 1, balance: '12.50' }, { id: 2, balance: '7.00' }];
const banks = ['north', 'south', 'east', 'west'];
const consortium = await createTestConsortium({ schema, banks, profile: 'shared', records: () => records });
const mirroring = mirror(consortium.banks.north);
await consortium.runEpoch();
records = [{ id: 1, balance: '13.00' }];
await consortium.runEpoch();
while (table.size > 1) await consortium.clock.advance(100);
await consortium.close();
await mirroring;
console.log(JSON.stringify([...table.values()]));
`;

it('the mirror follows a changed and a removed row', async () => {
  const { stdout } = await run(folder.write('mirroring.mjs', MIRRORING));
  expect(JSON.parse(stdout)).toEqual([{ id: '1', balance: '13.00' }]);
});

it('four real banks are set up, print what the page says, and stop on SIGTERM', async () => {
  const setup = folder
    .text('setup.mjs')
    .replace(/address = .*/, `address = ${JSON.stringify(await freeAddresses(4))}[banks.length];`)
    .replace('createKeys(own(bank))', 'createKeys({ ...own(bank), kdfCost: 10 })');
  await run(folder.write('setup.mjs', setup));

  const banks = ['north', 'south', 'east', 'west'].map((bank) =>
    spawn(process.execPath, ['main.mjs', `${bank}/node.json`], { cwd: folder.path, env }),
  );
  onTestFinished(() => {
    for (const bank of banks) bank.kill('SIGKILL');
  });
  const firstLines = await Promise.all(banks.map(({ stdout }) => once(createInterface(stdout), 'line')));
  const [, promised] = /prints `(.+?)`/.exec(textOf('docs/tutorials/embedding.md#open-the-bank'))!;
  expect(firstLines.flat()).toEqual(banks.map(() => promised));

  const exits = banks.map((bank) => once(bank, 'exit'));
  for (const bank of banks) bank.kill('SIGTERM');
  expect(await Promise.all(exits)).toEqual(banks.map(() => [0, null]));
});
