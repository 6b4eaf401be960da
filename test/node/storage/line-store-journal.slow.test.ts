// The write-ahead log of the breaks and observations, and the files that a rollback journal has left.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { loadSqlite } from '../../../src/host/storage/sqlite.js';
import { SqliteFile } from '../../../src/host/storage/sqlite-file.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
import { Snapshots } from '../../../src/node/backup/snapshot.js';
import { LineStore } from '../../../src/node/storage/line-store.js';
import { Folder } from '../../cli/folder.js';
import { LACKS_MODES } from '../../platform.js';

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
});
afterEach(() => folder.remove());

const write = (epoch: number, name = 'h') => new LineStore(folder.at(name)).write(epoch, null, [`${epoch}`]);
const writeWithJournal = () => new LineStore(folder.at('h'), 0o640, 'state').write(0, null, ['0']);

function read(epoch: number, name = 'h') {
  const store = new LineStore(folder.at(name));
  const lines = store.read(epoch)?.lines;
  store.close();
  return lines;
}

/** Lists the versions in a copy that a backup's child process makes. */
async function backUp() {
  const snapshots = new Snapshots(folder.at('archive.tgz'));
  try {
    return [...(await snapshots.take('versions', folder.at('h/node.sqlite'))).contents];
  } finally {
    await snapshots.close();
  }
}

/** Begins to read, as a backup does, and returns the function that ends the read. */
function beginRead(): () => void {
  const reader = new (loadSqlite().DatabaseSync)(':memory:', { readOnly: true });
  reader.prepare('ATTACH ? AS file').run(folder.at('h/node.sqlite'));
  reader.exec('BEGIN; SELECT count(*) FROM file.named');
  return () => {
    reader.exec('COMMIT; DETACH file');
    reader.close();
  };
}

it.each([
  ['this release has written', () => write(0)],
  ['had a rollback journal until it was copied', () => Promise.all([writeWithJournal(), backUp()])],
])('a long read holds up no write to a file that %s', async (_, prepare) => {
  await prepare();
  const endRead = beginRead();
  write(1);
  new LineStore(folder.at('h')).pruneBefore(1);
  fs.cpSync(folder.at('h'), folder.at('killed'), { recursive: true });
  endRead();
  for (const name of ['h', 'killed']) expect([read(0, name), read(1, name)]).toEqual([undefined, ['1']]);
  write(2);
  expect(fs.statSync(folder.at('h/node.sqlite-wal')).size).toBe(0);
});

it.each([
  ['a backup', backUp, ['0', '1']],
  ['a command that reads breaks or observations', () => read(1), ['1']],
])('%s sees the commits in the log, and does not checkpoint them', async (_, use, expected) => {
  write(0);
  const endRead = beginRead();
  write(1);
  endRead();
  const contents = () => ['', '-wal'].map((suffix) => fs.readFileSync(folder.at(`h/node.sqlite${suffix}`)));
  const before = contents();
  expect(before[1]!.length).toBeGreaterThan(0);

  expect(await use()).toEqual(expected);
  expect(contents().map((bytes, i) => bytes.equals(before[i]!))).toEqual([true, true]);
});

it('reading leaves a file with a rollback journal as it is', () => {
  writeWithJournal();
  const bytes = fs.readFileSync(folder.at('h/node.sqlite'));
  expect(read(0)).toEqual(['0']);
  expect(fs.readFileSync(folder.at('h/node.sqlite')).equals(bytes)).toBe(true);
});

it('goes on with a file whose writer was killed under a rollback journal', () => {
  writeWithJournal();
  const old = new StateFile(folder.at('h'));
  old.transaction(() => {
    // This is more than SQLite's cache holds, so the unfinished write reaches the file.
    old.setPieces('0', Array(20).fill(Buffer.alloc(2 ** 20, 1)));
    fs.cpSync(folder.at('h'), folder.at('killed'), { recursive: true });
  });
  old.close();
  expect(fs.statSync(folder.at('killed/node.sqlite-journal')).size).toBeGreaterThan(0);

  write(1, 'killed');
  expect([read(0, 'killed'), read(1, 'killed')]).toEqual([['0'], ['1']]);
  expect(fs.existsSync(folder.at('killed/node.sqlite-journal'))).toBe(false);
});

/** Prints `expression` in a process that may read the folder `h`, but not write to it. */
function withoutWriteAccess(expression: string): string {
  const names = fs.readdirSync(folder.at('h'));
  fs.chmodSync(folder.path, 0o755);
  for (const name of names) fs.chmodSync(folder.at(`h/${name}`), 0o444);
  fs.chmodSync(folder.at('h'), 0o555);
  const built = (path: string) => JSON.stringify(new URL(`../../../dist/${path}`, import.meta.url).href);
  const program = `
    const { LineStore } = await import(${built('node/storage/line-store.js')});
    const { openBaseStore } = await import(${built('host/storage/base-store.js')});
    const { reconfigurationEpochs } = await import(${built('node/service/reconfiguration.js')});
    const { storeFolderNames } = await import(${built('node/storage/state-version.js')});
    (await import(${built('host/storage/sqlite.js')})).loadSqlite();
    if (process.getuid() === 0) process.setuid(65534);
    try { console.log(${expression}); } catch (error) { console.log(error.code, error.message); }`;
  try {
    const options = { cwd: folder.path, encoding: 'utf8' } as const;
    return execFileSync(process.execPath, ['--input-type=module', '-e', program], options).trim();
  } finally {
    fs.chmodSync(folder.at('h'), 0o755);
  }
}

it.skipIf(LACKS_MODES).each([
  ['written and read', () => [write(0), read(0)]],
  ['copied', () => Promise.all([writeWithJournal(), backUp()])],
  ['left by an older release', writeWithJournal],
])('a user who may not write to the folder reads a file that was %s', async (_, prepare) => {
  await prepare();
  expect(withoutWriteAccess("new LineStore('h').read(0).lines.join()")).toBe('0');
});

it.skipIf(LACKS_MODES)('such a user is told that a stored table needs write access', () => {
  fs.mkdirSync(folder.at('h'));
  new SqliteFile(folder.at('h/bases'), 'bases', { onDamage: () => expect.unreachable() }).close();
  expect(withoutWriteAccess("openBaseStore('h/bases', null, { readOnly: true })")).toMatch(
    /^INPUT_UNREADABLE h.bases: SQLite needs write access to this file’s folder/,
  );
});

it.skipIf(LACKS_MODES).each(['reconfigurationEpochs', 'storeFolderNames'])(
  'such a user is told the same if %s meets a private folder',
  (list) => {
    fs.mkdirSync(folder.at('h'));
    fs.mkdirSync(folder.at('private'), 0o000);
    const output = withoutWriteAccess(`${list}('private')`);
    fs.rmdirSync(folder.at('private'));
    expect(output).toMatch(/^INPUT_UNREADABLE private: permission denied. The command needs write access/);
  },
);
