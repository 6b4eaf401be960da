import { readdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LineHistory } from '../../../src/node/ledger/line-history.js';
import { Folder } from '../../cli/folder.js';

let folder: Folder;
const history = () => new LineHistory(folder.path);
beforeEach(() => {
  folder = new Folder();
  history().write(0, null, [...'aabc']);
});
afterEach(() => folder.remove());

it('writes nothing for the same lines in another order, and only the changes otherwise', () => {
  expect(history().write(1, 0, [...'caba']).changedIn).toBe(0);
  history().write(2, 0, [...'dcba']);
  expect(readdirSync(folder.path)).toEqual(['000000.jsonl', '000002.jsonl']);
  expect(folder.text('000002.jsonl').split('\n').slice(1, -2)).toEqual(['d']);
  expect([0, 2].map((epoch) => history().read(epoch)!.lines.join(''))).toEqual(['aabc', 'abcd']);
});

it('ignores a version that a crash left without a folder', () => {
  history().write(1, 0, [...'abx']);
  history().write(2, 0, [...'aby']);
  expect(history().read(2)!.lines).toEqual([...'aby']);
});

it.each([
  ['lost', () => rmSync(folder.at('000000.jsonl'))],
  ['damaged', () => folder.write('000000.jsonl', folder.text('000000.jsonl').replace('\nb\n', '\nx\n'))],
])('starts afresh after a %s version', (_, spoil) => {
  spoil();
  history().write(1, 0, [...'aabc']);
  expect(history().read(1)).toMatchObject({ lines: [...'aabc'], chain: [1] });
});

it('keeps few files of a changing list, and every one that a kept version needs', () => {
  for (let epoch = 1; epoch < 12; epoch++) {
    history().write(epoch, epoch - 1, [...'aab', `${epoch}`]);
    history().pruneBefore(epoch);
    expect(history().read(epoch)!.lines).toEqual([...'aab', `${epoch}`]);
    expect(readdirSync(folder.path).length).toBeLessThanOrEqual(5);
  }
});
