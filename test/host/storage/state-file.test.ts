import { cpSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { u53 } from '../../../src/crypto/encoding/encoding.js';
import { StateFile, withStateFile } from '../../../src/host/storage/state-file.js';
import { Folder } from '../../cli/folder.js';
import { expectMode, LACKS_DELETION_OF_OPEN_FILES } from '../../platform.js';

/** Returns more than SQLite's cache holds, so that an unfinished write reaches the file. */
const large = (byte: number) => Array.from({ length: 20 }, () => new Uint8Array(2 ** 20).fill(byte));
const numberIn = (directory: string) => withStateFile(directory, (other) => other.get('number', u53));

let folder: Folder;
let state: StateFile;
beforeEach(() => {
  folder = new Folder();
  state = new StateFile(folder.path);
});
afterEach(() => {
  state.close();
  folder.remove();
});

it('is created by the first write, for its owner only, and can be read while it is open', () => {
  expect([numberIn(folder.path), readdirSync(folder.path)]).toEqual([null, []]);
  for (const number of [0, 1]) {
    state.set('number', u53, number);
    expect(numberIn(folder.path)).toBe(number);
  }
  for (const name of readdirSync(folder.path)) expectMode(folder.at(name), 0, 0o077);
});

it('keeps nothing of a transaction that a crash or a full disk interrupts', () => {
  state.set('number', u53, 1);
  const write = () => {
    state.set('number', u53, 2);
    state.setPieces('large', large(1));
    for (const name of readdirSync(folder.path)) cpSync(folder.at(name), folder.at(`crashed/${name}`));
    throw Object.assign(new Error('database or disk is full'), { errcode: 13 });
  };
  expect(() => state.transaction(write)).toThrow(expect.objectContaining({ code: 'OUTPUT_FAILED' }));
  expect(statSync(folder.at('crashed/node.sqlite')).size).toBeGreaterThan(2 ** 20);
  expect([folder.path, folder.at('crashed')].map(numberIn)).toEqual([1, 1]);
  state.set('number', u53, 3);
  expect([state.names(), numberIn(folder.path)]).toEqual([['number'], 3]);
});

it('shrinks when a large value is removed', () => {
  state.setPieces('large', large(1));
  state.setPieces('large', []);
  expect(statSync(state.path).size).toBeLessThan(50_000);
});

it.each([
  [
    'a changed byte',
    () => writeFileSync(state.path, readFileSync(state.path, 'latin1').replace('right', 'night'), 'latin1'),
  ],
  ['a cut header', () => truncateSync(state.path, 20)],
  ['a missing page', () => truncateSync(state.path, 8192)],
])('reports %s, with the remedy', (_, damage) => {
  state.setPieces('text', [Buffer.from('right')]);
  state.close();
  damage();
  expect(() => [...state.pieces('text')]).toThrow('node.sqlite: it is truncated or damaged; remove it');
  if (LACKS_DELETION_OF_OPEN_FILES) state.close();
  rmSync(state.path);
  state.set('number', u53, 1);
  expect(numberIn(folder.path)).toBe(1);
});
