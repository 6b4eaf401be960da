import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { inputFiles } from '../../src/cli/wildcard.js';
import { imitatePlatform } from '../platform.js';
import { concordat, refusal } from './built.js';
import { Folder } from './folder.js';

const folder = new Folder();
afterAll(() => folder.remove());
for (const name of ['north', 'south']) mkdirSync(folder.at(name));
for (const name of ['b (1).csv', 'a.CSV', 'acsv', '.a.csv', '~$a.csv', 'north/x.csv', 'south/x.csv'])
  folder.write(name, 'id,name\n1,x\n');

it.each([
  ['*.csv', ['a.CSV', 'b (1).csv']],
  ['b (*).csv', ['b (1).csv']],
  ['.*.csv', ['.a.csv']],
  ['*/x.csv', ['north/x.csv', 'south/x.csv']],
  ['*.xlsx', ['*.xlsx']],
  ['missing/*.csv', ['missing/*.csv']],
])('on Windows, %s stands for %j', (pattern, names) => {
  imitatePlatform('win32');
  expect(inputFiles(folder.at(pattern), ['first'])).toEqual([
    'first',
    ...names.map((name) => folder.at(name)),
  ]);
});

it('a database’s URL is kept', () => {
  imitatePlatform('win32');
  expect(inputFiles('postgres://user:a*b@host/bank#table')).toEqual(['postgres://user:a*b@host/bank#table']);
});

it('nothing is expanded on other systems, where a name may contain a star', () => {
  imitatePlatform('linux');
  expect(inputFiles(folder.at('*.csv'))).toEqual([folder.at('*.csv')]);
});

it('a command expands its input files, and not the values of its options', async () => {
  await import('../../src/cli/commands/reconcile.js');
  imitatePlatform('win32');
  const run = await concordat(folder.path, 'reconcile', '--key', 'n*', '*/x.csv');
  expect(refusal(run, 2)).toContain(join('north', 'x.csv'));
  expect(run.stderr).toContain('"n*"');
});
