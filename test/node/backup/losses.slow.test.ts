/** A nightly backup to one archive, of a node that loses files, prunes them, or is tidied up. */

import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { unpackTar } from 'modern-tar';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { backUpNode } from '../../../src/node/backup/backup.js';
import { restoreNode } from '../../../src/node/backup/restore.js';
import { backUpBank, runOnce } from '../../../src/node/index.js';
import { LineStore } from '../../../src/node/storage/line-store.js';
import { concordat } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { expectMode, LACKS_MODES } from '../../platform.js';
import { reservePort } from '../../ports.js';

const original = new Folder();
let folder = original;
let nights = 0;

const ENTRY = 'ledger/journal/00000000.json';
const EVIDENCE = 'results/evidence/0011223344556677-0.json';
const LATE = 'results/000001/late';
const BREAKS = 'state/breaks/node.sqlite';
const OBSERVATIONS = 'results/observations/node.sqlite';
const BASES = 'state/from-0/bases';
const HISTORY = 'state/from-0/history';
const DISCLOSURES = 'state/disclosures/from-0.history-1';

const own = (name: string) => folder.at(`a/${name}`);
const remove = (name: string) => fs.rmSync(own(name), { recursive: true });
const empty = (name: string) => fs.truncateSync(own(name));
const halve = (name: string) => fs.truncateSync(own(name), fs.statSync(own(name)).size >> 1);
function put(name: string, text = '{"for":"a test"}'): void {
  fs.mkdirSync(dirname(own(name)), { recursive: true });
  fs.writeFileSync(own(name), text);
}
const replace = (name: string, text: string, other: string) =>
  fs.writeFileSync(own(name), fs.readFileSync(own(name), 'latin1').replaceAll(text, other), 'latin1');

async function night(): Promise<void> {
  fs.writeFileSync(own('export.csv'), `id,v\n1,night ${nights++}\n`);
  await runOnce({ config: own('node.json'), password: 'only for this test' });
}
const backUp = () => backUpNode(own('node.json'), folder.at('safe/a.tar.gz'));
const archives = () => fs.readdirSync(folder.at('safe')).sort();
const bytesOf = (archive: string) => fs.readFileSync(folder.at(`safe/${archive}`));
async function filesIn(archive: string) {
  const entries = await unpackTar(gunzipSync(bytesOf(archive)));
  return new Map(entries.map(({ header, data }) => [header.name, Buffer.from(data ?? [])]));
}

beforeAll(async () => {
  const fields = { id: { type: 'integer' }, v: { type: 'string' } };
  folder.write('schema.json', { name: 'ids', version: 1, absence: 'vote', key: ['id'], fields });
  const banks = { a: `127.0.0.1:${await reservePort()}` };
  folder.write('terms.json', { schema: 'schema.json', profile: 'shared', delta: 1000, banks });
  fs.writeFileSync(folder.at('password'), 'only for this test', { mode: 0o600 });
  fs.writeFileSync(folder.at('export.csv'), 'id,v\n1,x\n');
  const init = 'node init terms.json --bank a --kdf-cost 10 --password-file password --data export.csv';
  expect(await concordat(folder.path, ...init.split(' '))).toMatchObject({ code: 0 });
  folder.alter('a/node.json', { data: { source: 'export.csv' } });
  for (let i = 0; i < 3; i++) await night();
  for (const name of [ENTRY, EVIDENCE, 'results/missed-days/000001.json', 'successors/attempts/first.json'])
    put(name);
  for (const name of [`${LATE}/list.bin`, 'successors/after-0.keystore.json']) put(name);
  fs.cpSync(own('results/000001/seal.json'), own(`${LATE}/seal.json`));
  fs.mkdirSync(folder.at('safe'));
  await backUp();
}, 120_000);
beforeEach(() => {
  folder = original.copy();
  fs.chmodSync(own('state'), 0o700);
});
afterEach(() => folder.remove());
afterAll(() => original.remove());

describe('a backup keeps the last archive', () => {
  const lacks = (name: string, what: string) => `${name} lacks the ${what} of 3 epochs, from 0 to 2`;

  it.each<[string, () => unknown]>([
    ['ledger is missing', () => remove('ledger')],
    [`${ENTRY} is empty`, () => empty(ENTRY)],
    [`${ENTRY} is damaged`, () => halve(ENTRY)],
    ['results is missing', () => remove('results')],
    ['results/000000 is missing', () => remove('results/000000')],
    ['results/000001/late is missing', () => remove('results/000001/late')],
    [`${LATE}/list.bin has changed`, () => halve(`${LATE}/list.bin`)],
    [
      `${LATE}/seal.json is damaged`,
      () => fs.cpSync(own('results/000000/seal.json'), own(`${LATE}/seal.json`)),
    ],
    ['results/000000/changes.csv has changed', () => halve('results/000000/changes.csv')],
    ['results/000000/list.json is damaged', () => replace('results/000000/list.json', 'state', 'stale')],
    ['results/000001/observations.json is missing', () => remove('results/000001/observations.json')],
    ['results/missed-days is missing', () => remove('results/missed-days')],
    [`${EVIDENCE} is empty`, () => empty(EVIDENCE)],
    ['successors/attempts is missing', () => remove('successors/attempts')],
    [`${DISCLOSURES} has changed`, () => halve(HISTORY)],
    [lacks(BREAKS, 'breaks'), () => empty(BREAKS)],
    [lacks(OBSERVATIONS, 'observations'), () => remove('results/observations')],
    [lacks(BASES, 'rows'), () => fs.renameSync(own(BASES), own(`${BASES}.damaged-1`))],
    // A flipped bit in a value, which SQLite does not notice.
    [lacks(BREAKS, 'breaks'), () => replace(BREAKS, '"since"', '"sinbe"')],
  ])('if %s', async (loss, damage) => {
    const before = bytesOf('a.tar.gz');
    damage();
    const { kept, lost } = await backUp();
    expect(lost).toEqual([loss]);
    expect(fs.readFileSync(kept!).equals(before)).toBe(true);
    expect(bytesOf('a.tar.gz').equals(before)).toBe(false);
  });

  it('if the node has replaced what it lost by new files', async () => {
    for (const name of ['ledger', 'state/breaks']) remove(name);
    await night();
    expect((await backUp()).lost).toEqual([
      'ledger/journal is missing',
      'ledger/secret.json has changed',
      lacks(BREAKS, 'breaks'),
    ]);
  });

  it('if records of disclosures have changed in a history that has grown', async () => {
    await night();
    const bytes = fs.readFileSync(own(HISTORY));
    bytes[200]! ^= 1;
    fs.writeFileSync(own(HISTORY), bytes);
    expect((await backUp()).lost).toEqual([`${DISCLOSURES} has changed`]);
  });

  it.each([undefined, 100])(
    'if only the seal of a lost folder was copied, with keepResults %s',
    async (keepResults) => {
      folder.alter('a/node.json', { keepResults });
      remove('results/000000/observations.json');
      await backUp();
      fs.cpSync(own('results/000000/seal.json'), own('results/seals/000000/seal.json'));
      remove('results/000000');
      expect((await backUp()).lost).toEqual(['results/000000 is missing']);
    },
  );

  it('if a pruned epoch has lost its seal', async () => {
    folder.alter('a/node.json', { keepResults: 3 });
    await night();
    await backUp();
    remove('results/seals/000000/seal.json');
    expect((await backUp()).lost).toEqual(['results/seals/000000/seal.json is missing']);
  });

  it('under its date, and the command exits with 1 that once', async () => {
    const command = () =>
      concordat(folder.path, ...'node backup safe/a.tar.gz --config a/node.json --json'.split(' '));
    const date = new Date('2030-01-31T02:00:00Z');
    fs.utimesSync(folder.at('safe/a.tar.gz'), date, date);
    remove('state/breaks');
    const first = await command();
    expect(first).toMatchObject({ code: 1, stderr: expect.stringContaining(lacks(BREAKS, 'breaks')) });
    expect(JSON.parse(first.stdout).kept).toMatch(/a\.2030-01-31T020000Z\.tar\.gz$/);
    expect(await command()).toMatchObject({ code: 0, stderr: '' });
    expect(archives()).toEqual(['a.2030-01-31T020000Z.tar.gz', 'a.tar.gz']);

    // A second loss does not replace the archive that the first has kept.
    fs.utimesSync(folder.at('safe/a.tar.gz'), date, date);
    remove('ledger');
    const options = { config: own('node.json'), archive: folder.at('safe/a.tar.gz') };
    await expect(backUpBank(options)).rejects.toMatchObject({
      code: 'BACKUP_FOUND_LOSS',
      detail: { lost: ['ledger is missing'] },
    });
    expect((await filesIn('a.2030-01-31T020000Z.tar.gz')).has(BREAKS)).toBe(true);
    expect((await filesIn('a.2030-01-31T020000Z-2.tar.gz')).has(ENTRY)).toBe(true);
  });

  it('if it is cut short, because it may still have the only copy of a file', async () => {
    fs.truncateSync(folder.at('safe/a.tar.gz'), 3000);
    const { kept, lost } = await backUp();
    expect([fs.statSync(kept!).size, lost]).toEqual([3000, []]);
  });
});

describe('a backup replaces the last archive', () => {
  it.each<[string, () => unknown]>([
    ['another epoch', night],
    [
      'pruning',
      async () => {
        folder.alter('a/node.json', { keepResults: 1, keepEpochs: 2 });
        for (let i = 0; i < 2; i++) await night();
        expect(fs.existsSync(own('results/000001'))).toBe(false);
        expect(fs.statSync(own(HISTORY)).size).toBeLessThan(
          (await filesIn('a.tar.gz')).get(DISCLOSURES)!.length * 1.2,
        );
      },
    ],
    [
      'the documented removals',
      () => [EVIDENCE, 'successors/after-0.keystore.json', 'state/node.sqlite'].map(remove),
    ],
    [
      'a late result was replaced',
      () => {
        const members = Object.entries(folder.json(`a/${LATE}/seal.json`));
        put(`${LATE}/seal.json`, JSON.stringify(Object.fromEntries(members.reverse())));
        put(`${LATE}/list.bin`, 'another list');
      },
    ],
    [
      'a start with a lost log',
      () => [fs.renameSync(own(HISTORY), own(`${HISTORY}.lost-1`)), put(HISTORY, 'new')],
    ],
    [
      'the folders were moved',
      () => {
        fs.mkdirSync(own('data'));
        for (const name of ['results', 'ledger']) fs.renameSync(own(name), own(`data/${name}`));
        fs.renameSync(own('state'), folder.at('volume'));
        folder.alter('a/node.json', {
          results: 'data/results',
          ledger: 'data/ledger',
          directory: '../volume',
        });
      },
    ],
    [
      'a restore',
      async () => {
        fs.rmSync(folder.at('a'), { recursive: true });
        await restoreNode(folder.at('safe/a.tar.gz'), folder.at('a'));
        put(HISTORY, 'new');
      },
    ],
  ])('after %s', async (_, change) => {
    await change();
    expect(await backUp()).toMatchObject({ kept: null, lost: [] });
    expect(archives()).toEqual(['a.tar.gz']);
  });

  it('after a reported loss was repaired, or given up as the ledger advises', async () => {
    const intact = await filesIn('a.tar.gz');
    halve(ENTRY);
    remove('results/observations');
    expect((await backUp()).lost).toHaveLength(2);
    fs.writeFileSync(own(ENTRY), intact.get(ENTRY)!);
    remove('results/000001/observations.json');
    expect(await backUp()).toMatchObject({ kept: null, lost: [] });
  });
});

it('a lost store can be put back from the archive that was kept', async () => {
  remove('state/breaks');
  await backUp();
  await restoreNode(folder.at(`safe/${archives()[0]}`), folder.at('spare'));
  fs.cpSync(folder.at('spare/state/breaks'), own('state/breaks'), { recursive: true });
  const history = new LineStore(own('state/breaks'));
  expect(history.has(0)).toBe(true);
  history.close();
  expect(await concordat(folder.at('a'), 'export', '--epoch', '0')).toMatchObject({ code: 0 });
});

it('the records of disclosures outlast a restore, beside those of the next log', async () => {
  const records = fs.readFileSync(own(HISTORY));
  await restoreNode(folder.at('safe/a.tar.gz'), folder.at('new'));
  expect(fs.existsSync(folder.at(`new/${HISTORY}`))).toBe(false);
  fs.writeFileSync(folder.at(`new/${HISTORY}`), 'next');
  await backUpNode(folder.at('new/node.json'), folder.at('safe/a.tar.gz'));
  const files = await filesIn('a.tar.gz');
  expect(files.get(DISCLOSURES)).toEqual(records);
  expect(`${files.get('state/disclosures/from-0.history-2')}`).toBe('next');
});

it('an emptied history is reported as lost, and is not archived', async () => {
  empty(HISTORY);
  expect((await backUp()).lost).toHaveLength(1);
  fs.renameSync(own(HISTORY), own(`${HISTORY}.lost-1`));
  put(HISTORY, 'next');
  expect((await backUp()).lost).toEqual([]);
  const names = [...(await filesIn('a.tar.gz')).keys()];
  expect(names.filter((name) => name.includes('history'))).toEqual(['state/disclosures/from-0.history-2']);
});

it.skipIf(LACKS_MODES)(
  'a restore lets the group read the results and the ledger, and nothing else',
  async () => {
    await restoreNode(folder.at('safe/a.tar.gz'), folder.at('new'));
    // The umask of this process narrows the documented modes.
    fs.mkdirSync(folder.at('probe'));
    const allowed = fs.statSync(folder.at('probe')).mode;
    for (const name of fs.readdirSync(folder.at('new'), { recursive: true, encoding: 'utf8' })) {
      const isShared = /^(results|ledger)/.test(name) && !name.includes('evidence');
      const [file, directory] = isShared ? [0o640, 0o750] : [0o600, 0o700];
      const path = folder.at(`new/${name}`);
      expectMode(path, allowed & (fs.statSync(path).isDirectory() ? directory : file));
    }
    expectMode(folder.at('new'), allowed & 0o750);
  },
);

function check(...flags: string[]) {
  folder.alter('a/node.json', { keys: { keystore: 'a.keystore.json', passwordFile: '../password' } });
  fs.chmodSync(folder.at('password'), 0o600);
  return concordat(folder.at('a'), 'node', 'check', '--json', ...flags);
}

it('node check advises against putting back an emptied log or history', async () => {
  for (const name of ['state/from-0/log', HISTORY]) empty(name);
  const { code, stderr } = await check();
  expect(code).toBe(2);
  expect(stderr).toMatch(/log is empty. Never put back an older copy, but start once with --log lost/);
  expect(stderr).toMatch(/history is empty. Never put back/);
  expect(stderr).not.toContain('from a backup');
  expect(await check('--log', 'lost')).toMatchObject({ code: 0 });
});

it('node check names each file that was emptied', async () => {
  put('results/000000/late-seal', '');
  expect(await check()).toMatchObject({ code: 0 });

  const names = [
    ENTRY,
    'results/000000/changes.csv',
    'results/000001/late/seal.json',
    OBSERVATIONS,
    BREAKS,
    BASES,
  ];
  for (const name of names) empty(name);
  const { code, stderr } = await check();
  expect(code).toBe(2);
  expect(names.filter((name) => !stderr.replaceAll('\\', '/').includes(`${name} is empty`))).toEqual([]);
});
