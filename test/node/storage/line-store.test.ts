import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StateFile, withStateFile } from '../../../src/host/storage/state-file.js';
import { LineStore } from '../../../src/node/storage/line-store.js';
import { Folder } from '../../cli/folder.js';

let folder: Folder;
let latest: LineStore | undefined;
/** Returns a store that has read nothing yet, and closes the one before it. */
function reopen(): LineStore {
  latest?.close();
  latest = new LineStore(folder.path);
  return latest;
}
/** Reads the file as the store does, which tolerates damage to single versions. */
class UncheckedFile extends StateFile {
  protected override checksWhole = false;
}
function versions(): string[] {
  const file = new UncheckedFile(folder.path, 0o600, 'versions');
  const names = file.names();
  file.close();
  return names;
}
beforeEach(() => {
  folder = new Folder();
  reopen().write(0, null, [...'aabc']);
});
afterEach(() => {
  latest?.close();
  folder.remove();
});

it('writes nothing for the same lines in another order, and only the changes otherwise', () => {
  expect(reopen().write(1, 0, [...'caba']).changedIn).toBe(0);
  reopen().write(2, 0, [...'dcba']);
  expect(versions()).toEqual(['0', '2']);
  expect(reopen().read(2)).toMatchObject({ chain: [0, 2], linesRead: 5 });
  expect([0, 2].map((epoch) => reopen().read(epoch)!.lines.join(''))).toEqual(['aabc', 'abcd']);
});

it('ignores a version that a crash left without a folder', () => {
  reopen().write(1, 0, [...'abx']);
  reopen().write(2, 0, [...'aby']);
  expect(reopen().read(2)!.lines).toEqual([...'aby']);
});

function changeLine(): void {
  const file = folder.at('node.sqlite');
  writeFileSync(file, readFileSync(file, 'latin1').replace('\nb\n', '\nx\n'), 'latin1');
}

it.each([
  ['changed', changeLine],
  ['lost', () => rmSync(folder.at('node.sqlite'))],
  ['damaged', () => folder.write('node.sqlite', 'not a database')],
  [
    'truncated',
    () => withStateFile(folder.path, (file) => file.setPieces('0', [...file.pieces('0')].slice(0, 1))),
  ],
])('starts afresh after a %s version', (_, spoil) => {
  spoil();
  reopen().write(1, 0, [...'aabc']);
  expect(reopen().read(1)).toMatchObject({ lines: [...'aabc'], chain: [1] });
});

it.each([false, true])(
  'keeps few deltas, and every one that a kept version needs (resumes: %s)',
  (resumes) => {
    let prunedBefore: number | undefined;
    for (let epoch = 1; epoch < 12; epoch++) {
      reopen().write(epoch, epoch - 1, [...'aab', `${epoch}`]);
      prunedBefore = reopen().pruneBefore(epoch, resumes ? prunedBefore : undefined);
      expect(reopen().read(epoch)!.lines).toEqual([...'aab', `${epoch}`]);
      expect(versions().length).toBeLessThanOrEqual(5);
    }
  },
);

it('prunes around an old version whose pages are damaged, and keeps the current one', () => {
  reopen().write(1, null, ['x'.repeat(50_000)]);
  reopen().write(2, null, [...'ab']);
  reopen().write(3, null, [...'cd']);
  const file = folder.at('node.sqlite');
  const bytes = readFileSync(file);
  // SQLite's header has the page size here, and each page of a long value starts with the number of the next.
  const pageBytes = bytes.readUInt16BE(16);
  const page = bytes.indexOf('x'.repeat(pageBytes - 4)) - 4;
  writeFileSync(file, bytes.fill(0, page, page + pageBytes));

  reopen().pruneBefore(3);
  expect(versions()).toEqual(['1', '3']);
  expect(reopen().read(3)!.lines).toEqual([...'cd']);
});
