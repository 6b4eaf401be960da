/** A backup has the rows and breaks of all epochs, so a restored bank needs no peer for them. */

import nodeFs, * as fs from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { backUpNode } from '../../../src/node/backup/backup.js';
import { restoreNode } from '../../../src/node/backup/restore.js';
import { openBank, runOnce } from '../../../src/node/index.js';
import { concordat } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { expectMode } from '../../platform.js';
import { reservePort } from '../../ports.js';

const original = new Folder();
const BASES = 'a/state/from-0/bases';
/** The bank's export in each epoch. */
const EXPORTS = ['id,v\n1,first\n2,gone\n', 'id,v\n1,second\n3,new\n'];
const NEXT_EXPORT = 'id,v\n1,third\n3,new\n';

beforeAll(async () => {
  const fields = { id: { type: 'integer' }, v: { type: 'string' } };
  original.write('schema.json', { name: 'ids', version: 1, absence: 'vote', key: ['id'], fields });
  const banks = { a: `127.0.0.1:${await reservePort()}` };
  original.write('terms.json', { schema: 'schema.json', profile: 'shared', delta: 1000, banks });
  fs.writeFileSync(original.at('password'), 'only for this test', { mode: 0o600 });
  fs.writeFileSync(original.at('export.csv'), EXPORTS[0]!);
  const init = 'node init terms.json --bank a --kdf-cost 10 --password-file password --data export.csv';
  expect(await concordat(original.path, ...init.split(' '))).toMatchObject({ code: 0 });
  for (const text of EXPORTS) {
    fs.writeFileSync(original.at('export.csv'), text);
    await runOnce({ config: original.at('a/node.json') });
  }
}, 120_000);
afterAll(() => original.remove());

function copy(): Folder {
  const folder = original.copy();
  fs.chmodSync(folder.at('a/state'), 0o700);
  folder.alter('a/node.json', { data: { source: folder.at('export.csv') } });
  onTestFinished(() => folder.remove());
  return folder;
}

const backUp = (folder: Folder) => backUpNode(folder.at('a/node.json'), folder.at('a.tgz'));

/** Replaces the bank's folder by its backup. */
async function loseDisk(folder: Folder): Promise<void> {
  fs.rmSync(folder.at('a'), { recursive: true });
  await restoreNode(folder.at('a.tgz'), folder.at('a'));
}

async function run(folder: Folder, line: string): Promise<void> {
  const { code, stderr } = await concordat(folder.path, ...line.split(' '));
  expect(code, stderr).toBe(0);
}

/** Checks that each epoch is exported with the rows that the bank read for it, and gives a receipt. */
async function expectEpochs(folder: Folder, exports: readonly string[]): Promise<void> {
  const linesOf = (text: string) => text.trim().split(/\r?\n/).sort();
  for (const [epoch, text] of exports.entries()) {
    await run(folder, `export --config a/node.json --epoch ${epoch} --out out-${epoch}`);
    expect(linesOf(folder.text(`out-${epoch}/reconciled.csv`))).toEqual(linesOf(text));
    await run(
      folder,
      `receipt a/results/00000${epoch} --manifest a/manifest.json --key 1 --out r${epoch}.json`,
    );
    await run(folder, `verify --receipt r${epoch}.json --manifest a/manifest.json`);
  }
}

it('lets a restored bank export and prove its old epochs, before and after it starts', async () => {
  const folder = copy();
  await backUp(folder);
  expect(fs.readdirSync(folder.path).filter((name) => name.includes('.tmp-'))).toEqual([]);
  await loseDisk(folder);
  expectMode(folder.at(BASES), 0o600);
  await expectEpochs(folder, EXPORTS);

  await using bank = await openBank({ config: folder.at('a/node.json') });
  const rows = [];
  for await (const row of (await bank.result(0)).rows!) rows.push(row.v);
  expect(rows.sort()).toEqual(['first', 'gone']);
});

it('has the epoch that a running bank has just sealed', async () => {
  const folder = copy();
  fs.writeFileSync(folder.at('export.csv'), NEXT_EXPORT);
  const bank = await openBank({ config: folder.at('a/node.json') });
  try {
    await bank.result(await bank.requestEpoch());
    // The last commits are not in the store's main file yet.
    expect(fs.statSync(folder.at(`${BASES}-wal`)).size).toBeGreaterThan(0);
    await backUp(folder);
  } finally {
    await bank.close();
  }
  await loseDisk(folder);
  await expectEpochs(folder, [...EXPORTS, NEXT_EXPORT]);
});

it('lets the results find a state folder that the restore has moved', async () => {
  const folder = copy();
  fs.renameSync(folder.at('a/state'), folder.at('volume'));
  folder.alter('a/node.json', { directory: '../volume' });
  fs.writeFileSync(folder.at('export.csv'), NEXT_EXPORT);
  await runOnce({ config: folder.at('a/node.json') });
  await backUp(folder);
  fs.rmSync(folder.at('volume'), { recursive: true });
  await loseDisk(folder);
  await expectEpochs(folder, [...EXPORTS, NEXT_EXPORT]);
});

function flipBitOfRow(folder: Folder): void {
  const bytes = fs.readFileSync(folder.at(BASES));
  const at = bytes.indexOf('second');
  expect(at).toBeGreaterThan(0);
  for (let i = at; i >= 0; i = bytes.indexOf('second', i + 1)) bytes[i]! ^= 1;
  fs.writeFileSync(folder.at(BASES), bytes);
}

it('fails on a damaged table, and leaves the archive that has its rows', async () => {
  const folder = copy();
  await backUp(folder);
  const [bytes, names] = [fs.readFileSync(folder.at('a.tgz')), fs.readdirSync(folder.path)];
  flipBitOfRow(folder);
  await expect(backUp(folder)).rejects.toThrow('bases: it is damaged');
  expect(fs.readFileSync(folder.at('a.tgz'))).toEqual(bytes);
  expect(fs.readdirSync(folder.path)).toEqual(names);
});

it('needs no hard links on the disk of the archive', async () => {
  const folder = copy();
  const link = vi.spyOn(nodeFs, 'linkSync').mockImplementation(() => {
    throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' });
  });
  onTestFinished(() => link.mockRestore());
  expect((await backUp(folder)).nodes).toMatchObject([{ lastEpoch: 1 }]);
});
