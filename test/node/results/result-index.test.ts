import { mkdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { epochFolder } from '../../../src/node/results/folders.js';
import { ResultIndex } from '../../../src/node/results/result-index.js';
import { Folder } from '../../cli/folder.js';

let folder: Folder;
let index: ResultIndex;

beforeEach(() => {
  folder = new Folder();
  for (const name of ['000002', '000003', '000007', '1000000', '0000004', '000005.kept', 'seals']) {
    mkdirSync(folder.at(name));
  }
  index = new ResultIndex(folder.path);
});
afterEach(() => folder.remove());

it('finds the epochs around a gap, and no other folder', () => {
  expect([0, 3, 4, 8, 1_000_001].map((epoch) => index.firstFrom(epoch))).toEqual([
    2,
    3,
    7,
    1_000_000,
    undefined,
  ]);
  expect([index.last(), index.countBefore(7), index.allFrom(3)]).toEqual([1_000_000, 2, [3, 7, 1_000_000]]);
});

it('takes each change once, in any order', () => {
  index.last();
  for (const epoch of [5, 5, 0]) index.add(epoch);
  for (const epoch of [3, 3, 6]) index.remove(epoch);
  expect(index.allFrom(0)).toEqual([0, 2, 5, 7, 1_000_000]);
});

it('notices the folders that an operator has archived', () => {
  expect(index.firstFrom(0)).toBe(2);
  for (const epoch of [2, 3]) rmSync(epochFolder(folder.path, epoch), { recursive: true });
  expect([index.firstFrom(0), index.countBefore(8)]).toEqual([7, 1]);
});
