import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { widthOf } from '../../../src/report/text/layout.js';
import { ROOT } from '../built.js';
import { compare, runOn } from './own-files.js';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const tables = (...rows: string[]) =>
  Object.fromEntries(rows.map((text, i) => [`bank-${i}.csv`, `id,v\n${text}\n`]));
const tooWide = (text: string): string[] => text.split('\n').filter((line) => widthOf(line) > 80);

it('prints the README’s example in at most 16 lines of 80 columns', async () => {
  const files = { 'a.csv': read('examples/accounts/a.csv'), 'b.csv': read('examples/accounts/b.csv') };
  const { stdout } = await compare(files, ['--key', 'account']);
  expect(stdout).toMatch(/1002 +balance +88.50 +85.80/);
  expect(stdout.split('\n').filter(Boolean).length).toBeLessThanOrEqual(16);
  expect(tooWide(stdout)).toEqual([]);
});

it.each([
  ['--seed=1', false],
  ['--verbose', true],
  ['--baseline', true],
  ['--adversary=bank-3=falsify', true],
])('with %s, shows the protocol in the summary and the report: %s', async (option, isShown) => {
  const { said, folder } = await runOn(
    tables('A,1', 'A,1', 'A,1', 'A,2'),
    'reconcile',
    '--key=id',
    '--max-breaks=0',
    option,
  );
  for (const label of ['Attack', 'Agreement', 'Bytes', 'Rounds', 'Disclosed'])
    expect(said.includes(` ${label} `), label).toBe(isShown);
  expect(said).toContain('✔ agreed, 1 break ');
  const [unfolded] = folder.text('out/report.html').split('<section id="protocol"');
  expect(unfolded!.includes('id="cost"')).toBe(isShown);
});

it.each([
  [5, 'Next'],
  [12, 'and 7 more in breaks.csv'],
])('counts %i breaks, and shows the first five', async (length, end) => {
  const rows = (value: string) => Array.from({ length }, (_, i) => `${length - i},${value}`).join('\n');
  const { said } = await compare(tables(rows('x'), rows('')));
  const first = [1, 2, 3, 4, 5].map((key) => `${key} v x (empty)`).join(' ');
  expect(said).toContain(`${length} unresolved: v ${length} id column bank-0 bank-1 ${first} ${end}`);
});

it('shows where long values of ten files differ in white space, also in the report', async () => {
  const row = (space: string) => `A,${'銀'.repeat(300)}Alder${space}Ltd${'x'.repeat(300)}`;
  const { stdout, said, folder } = await compare(tables(row('  '), row('\t'), ...Array(8).fill(row(' '))));
  expect(said).toContain('id A · v');
  expect(said).toMatch(/Alder Ltdx*… bank-2, .* and 4 more/);
  expect(said).toMatch(/Alder␣␣Ltdx*… bank-0/);
  expect(said).toMatch(/Alder<TAB>Ltdx*… bank-1/);
  expect(tooWide(stdout)).toEqual([]);
  for (const text of ['Alder Ltd', 'Alder␣␣Ltd', 'Alder&lt;TAB&gt;Ltd'])
    expect(folder.text('out/report.html').includes(text), text).toBe(true);
});

it('masks sensitive keys and values, even with --unmasked-breaks', async () => {
  const field = { type: 'string', sensitive: true };
  const schema = { name: 't', version: 1, absence: 'vote', key: ['id'], fields: { id: field, v: field } };
  const files = { ...tables('secret-1,secret-2', 'secret-1,secret-3'), 'schema.json': schema };
  const { said } = await compare(files, ['--schema=schema.json', '--unmasked-breaks']);
  expect(said).toContain('*** #1 v #1 *** #2 ***');
  expect(said).not.toContain('secret');
});

it('shows one bank neither the keys, the values nor the size of another', async () => {
  const files = tables('A,1', 'A,1', 'A,1', 'A,secret\nsecret,1');
  const { said } = await compare(files, ['--key=id', '--for=bank-0', '--profile=shared']);
  expect(said).toContain('(hidden)');
  expect(said).not.toMatch(/secret|2 rows/);
  expect((await compare(files, ['--key=id', '--for=bank-3', '--profile=shared'])).said).toContain(
    'A v 1 1 1 secret',
  );
});
