import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { concordat } from '../built.js';

const cwd = mkdtempSync(`${tmpdir()}/concordat-rules-`);
afterAll(() => rmSync(cwd, { recursive: true }));
const read = (name: string): string => readFileSync(join(cwd, 'out', name), 'utf8');

function reconcile(fields: object, header: string, rows: readonly string[], ...flags: string[]) {
  const schema = {
    name: 'loans',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'string' }, ...fields },
  };
  writeFileSync(join(cwd, 'schema.json'), JSON.stringify(schema));
  for (const [i, row] of rows.entries()) writeFileSync(join(cwd, `b${i}.csv`), `id,${header}\nL1,${row}\n`);
  return concordat(
    cwd,
    'reconcile',
    '--schema',
    'schema.json',
    '--seed',
    '1',
    ...rows.map((_, i) => `b${i}.csv`),
    ...flags,
  );
}

it('marks a composed row in the summary, the files and the page', async () => {
  const fields = {
    amount: { type: 'decimal', scale: 2, resolve: { authority: ['b0'] } },
    unit: { type: 'string' },
  };
  const { stdout } = await reconcile(fields, 'amount,unit', [
    '511.29,EUR',
    '1000,BGN',
    '1000,BGN',
    '1000,BGN',
  ]);
  expect(stdout).toMatch(/Notices +1 composed row: no bank holds such a row/);
  expect(stdout).toContain('1 agreed; 1 composed');
  expect(read('explain.jsonl')).toMatch(/"value":"511.29".*"composed":true/);
  expect(read('breaks.csv')).toContain('the agreed row is composed');
  expect(read('report.html')).toContain(
    '<code>L1</code> <b>composed: possibly no honest bank holds this row</b>',
  );
});

it('points to a break in which no single bank is wrong', async () => {
  const fields = { amount: { type: 'integer', resolve: 'median', tolerance: '5' } };
  const { stdout } = await reconcile(fields, 'amount', ['100', '110', '110', '105']);
  expect(stdout).toMatch(/Next +Look into 1 row on which banks differ, in breaks.csv/);
  expect(stdout).not.toContain('no breaks');
});

it('names a row whose length makes disputes expensive under the private profile', async () => {
  const rows = Array(4).fill(`${'x'.repeat(2000)}\nL2,short`);
  const { stdout } = await reconcile(
    { note: { type: 'string', maxLength: 9000 } },
    'note',
    rows,
    '--profile',
    'private',
  );
  expect(stdout.replace(/\s+/g, ' ')).toMatch(/Notices .*the row with the key "L1" .* at least 2048 bytes/);
});

describe('a payment that one of five banks would compose', () => {
  const fields = { amount: { type: 'integer' }, currency: { type: 'string' } };
  const rows = ['15000,JPY', '15000,JPY', '100,USD', '100,USD', '15000,USD'];

  it('stays unresolved, and the summary, the files and the page say why', async () => {
    const { code, stdout } = await reconcile(fields, 'amount,currency', rows, '--fail-on', 'unresolved');
    expect(code).toBe(1);
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('In 1 row, the best values would mix');
    expect(read('reconciled.csv')).toContain('L1,,,amount;currency');
    for (const file of ['breaks.csv', 'report.html'])
      expect(read(file)).toContain('the row would mix different');
  });

  it('cannot be sealed by asking for an older protocol', async () => {
    const { code, stderr } = await reconcile(fields, 'amount,currency', rows, '--protocol', '12');
    expect([code, stderr]).toEqual([2, expect.stringMatching(/unknown option.*--protocol/)]);
  });
});
