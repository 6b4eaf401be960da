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
  const mirror = blocksOf(textOf('docs/guides/database.md#mirror-the-table-in-a-program'));
  for (const { title, code } of [...blocks, ...mirror])
    if (title !== '') folder.write(title.replace(/mts$/, 'mjs'), transpiled(code));
});
afterAll(() => folder.remove());

const run = (file: string, more = {}) =>
  promisify(execFile)(process.execPath, [file], { cwd: folder.path, env: { ...env, ...more } });

it('the service passes its test, and prints what the page says', async () => {
  const { stdout } = await run('service.test.mjs');
  expect(stdout).toBe(blocks.find(({ language }) => language === 'text')!.code);
});

it('the function that corrects a table has at most 15 lines', () => {
  const [correct] = /^export async function correct.*?^\}/ms.exec(blocks[0]!.code)!;
  expect(correct.split('\n').length).toBeLessThanOrEqual(15);
});

/** South owns the rows of the stories, and north runs the service. */
const STORIES = `
import { createTestConsortium } from 'concordat/testing';
import { correct, Database, datasetOf, owners, schema } from './service.mjs';

const [ours, theirs] = [new Database(), new Database()];
const consortium = await createTestConsortium({
  schema,
  owners,
  banks: ['north', 'south', 'east', 'west'],
  profile: 'shared',
  config: { masterTable: true },
  records: (bank) => datasetOf((bank === 'north' ? ours : theirs).rows.values()),
});
const stories = JSON.parse(process.env.STORIES);
const unread = [];
for (let night = 0; night < 4; night++) {
  for (const [side, { rows }] of Object.entries({ ours, theirs })) {
    for (const [i, story] of stories.entries()) {
      const [id, status] = ['20-' + i, story[side][night]];
      if (status) rows.set(id, { id, status });
      if (status === null) rows.delete(id);
    }
  }
  unread.push((await consortium.runEpoch()).epoch);
  // A late service works through all results after the last night.
  if (process.env.LATE && night < 3) continue;
  for (const epoch of unread.splice(0)) await correct(ours, await consortium.banks.north.result(epoch));
}
await consortium.close();
console.log(JSON.stringify(stories.map((_, i) => ours.rows.get('20-' + i)?.status ?? null)));
`;

it.each(['', 'late'])(
  'the service ends with the owner’s rows, and keeps its own entries: %s',
  async (LATE) => {
    // The statuses that are booked before each night's epoch. Null deletes the row.
    const stories = [
      { ours: { 0: 'open' }, theirs: { 0: 'open', 1: 'blocked', 2: 'open', 3: 'closed' }, end: 'closed' },
      { ours: { 0: 'open' }, theirs: { 0: 'open', 1: null, 2: 'open' }, end: 'open' },
      { ours: { 0: 'open' }, theirs: { 0: 'open', 2: null }, end: null },
      { ours: { 2: 'due', 3: null }, theirs: { 1: 'due', 3: null }, end: null },
      { ours: { 0: 'open', 2: 'doubted' }, theirs: { 0: 'open', 3: 'blocked' }, end: 'doubted' },
    ];
    const { stdout } = await run(folder.write('stories.mjs', STORIES), {
      STORIES: JSON.stringify(stories),
      LATE,
    });
    const lines = stdout.trim().split('\n');
    expect(JSON.parse(lines.at(-1)!)).toEqual(stories.map(({ end }) => end));
    expect(lines).toContain("for a person: { id: '20-4' } own standing");
  },
);

const MIRRORING = `
import { createTestConsortium } from 'concordat/testing';
import { mirror, table } from './mirror.mjs';
import { owners, schema } from './service.mjs';

let records = [{ id: '101', status: 'open' }, { id: '102', status: 'open' }];
const banks = ['north', 'south', 'east', 'west'];
const consortium = await createTestConsortium({ schema, owners, banks, profile: 'shared', records: () => records });
const mirroring = mirror(consortium.banks.north);
await consortium.runEpoch();
records = [{ id: '101', status: 'blocked' }];
await consortium.runEpoch();
while (table.size > 1) await consortium.clock.advance(100);
await consortium.close();
await mirroring;
console.log(JSON.stringify([...table.values()]));
`;

it('the mirror follows a changed and a removed row', async () => {
  const { stdout } = await run(folder.write('mirroring.mjs', MIRRORING));
  expect(JSON.parse(stdout)).toEqual([{ id: '101', status: 'blocked' }]);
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
