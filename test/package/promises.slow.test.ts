// Runs the command in each row of the overview's first table, and looks in its output for what the row promises.

import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { build, concordat, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { textOf } from './documents.js';

const rows = textOf('docs/explanation/how-it-works.md#what-concordat-promises').match(/^\| \*\*.*/gm)!;
const commands = new Map(
  rows.map((row) => [/\*\*([\w ]+)/.exec(row)![1]!, /`((?:npx|node) .+?)`/.exec(row)![1]!]),
);

let folder: Folder;
beforeAll(() => {
  build();
  folder = new Folder();
});
afterAll(() => folder.remove());

/** Resolves a path into `examples/`, whose name may have one `*`. */
function expand(word: string): string[] {
  if (!word.startsWith('examples/')) return [word];
  const directory = join(ROOT, dirname(word));
  const [start, end = ''] = basename(word).split('*');
  return readdirSync(directory)
    .filter((name) => name.startsWith(start!) && name.endsWith(end))
    .map((name) => join(directory, name));
}

async function outputOf(promise: string): Promise<string> {
  const words = commands.get(promise)!.split(' ').slice(2).flatMap(expand);
  const { code, stdout, stderr } = await concordat(folder.path, ...words);
  expect(code, stderr).toBe(0);
  return stdout.replaceAll(/\s+/g, ' ');
}

it('has seven promises, and shows privacy with the example whose output examples.slow.test.ts checks', () => {
  expect(commands.size).toBe(7);
  expect(commands.get('Privacy')).toBe('node examples/theft.mjs');
});

it.each([
  ['Correctness', /All 7 honest banks hold the same table The schema’s rules ran on .* Accuracy 100\.0 %/],
  ['Tolerated faults', /7 banks, .* and \S+ were attackers .* All 5 honest banks hold the same table/],
  ['Bandwidth', / 10 \d\d\.\d kB .* 1,000 \d\d\.\d kB [\d.]+ MB /],
  ['Many banks', /All 31 honest banks hold the same table/],
  ['Few rounds', /Rounds 8 to agree/],
])('shows the promise "%s"', async (promise, shown) => {
  expect(await outputOf(promise)).toMatch(shown);
});

it('shows mixed types in the reconciled table', async () => {
  await outputOf('Mixed types');
  expect(readFileSync(folder.at('out/reconciled.csv'), 'utf8')).toContain(
    '2024-12-30,1234.50,2024-12-30T07:30:00.123Z,Müller & Söhne,true',
  );
});
