// `reconcile` on files with unreadable rows. Every expectation comes from the cells that were planted.
import { readdirSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { Random } from '../../../src/virtual/random.js';
import { writeTable } from '../../sources/forms.js';
import { build, concordat } from '../built.js';
import { Folder } from '../folder.js';

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: {
    account: { type: 'integer' },
    balance: { type: 'decimal', scale: 2 },
    currency: { type: 'enum', values: ['CHF', 'EUR'] },
  },
};
const COLUMNS = Object.keys(SCHEMA.fields);
const FOUR = ['a.csv', 'b.csv', 'c.csv', 'd.csv'];

let folder: Folder;
beforeAll(() => build());
beforeEach(() => {
  folder = new Folder();
  folder.write('schema.json', SCHEMA);
});
afterEach(() => folder.remove());

const reconcile = (...args: string[]) =>
  concordat(folder.path, 'reconcile', '--schema', 'schema.json', ...args);
const tableOf = (size: number) => Array.from({ length: size }, (_, k) => [String(k), `${k}.50`, 'EUR']);
const csvOf = (rows: string[][]) => `${[COLUMNS, ...rows].join('\n')}\n`;
const csvRows = (name: string) => Array.from(parseCsv(folder.text(name)), ({ cells }) => cells);

/** Writes rows in the format of a name's extension, and returns the line of the first. */
async function write(name: string, rows: string[][]): Promise<number> {
  if (name.endsWith('.gz')) folder.write(name, gzipSync(csvOf(rows)));
  else if (name.endsWith('.jsonl')) {
    const objects = rows.map((row) => Object.fromEntries(COLUMNS.map((column, i) => [column, row[i]])));
    folder.write(name, objects.map((object) => JSON.stringify(object)).join('\n'));
  } else if (name.endsWith('.dat')) {
    const positions = { account: [1, 16], balance: [17, 32], currency: [33, 48] };
    folder.write(name.replace('.dat', '.dialect.json'), { fixedWidth: { positions } });
    folder.write(name, rows.map((row) => row.map((cell) => cell.padEnd(16)).join('')).join('\n'));
  } else {
    await writeTable(folder.at(name), {
      types: Object.fromEntries(COLUMNS.map((column) => [column, 'text'])),
      rows,
    });
  }
  return /csv|xlsx/.test(name) ? 2 : 1;
}

it.each([
  { seed: 1, files: ['a.csv', 'b.jsonl', 'c.csv.gz', 'd.dat'] },
  { seed: 2, files: ['a.xlsx', 'b.parquet', 'c.duckdb', 'd.csv'] },
])(
  'tells each bank its own bad cells in $files, and decides all other keys',
  { timeout: 120_000 },
  async ({ seed, files }) => {
    const random = new Random(seed);
    const planted: { bank: string; file: string; line: number; key: string; column: string; cell: string }[] =
      [];
    for (const file of files) {
      const bank = file[0]!;
      const rows = tableOf(12);
      const spoiled = [...new Set([random.int(6), random.int(11), 11])].sort((a, b) => a - b);
      const columns = spoiled.map(() => 1 + random.int(2));
      for (const [i, k] of spoiled.entries()) rows[k]![columns[i]!] = `raw-${bank}-${k}`;
      const firstLine = await write(file, rows);
      for (const [i, k] of spoiled.entries()) {
        planted.push({
          bank,
          file,
          line: firstLine + k,
          key: String(k),
          column: COLUMNS[columns[i]!]!,
          cell: `raw-${bank}-${k}`,
        });
      }
    }

    const options = ['--max-unreadable-rows', '3', '--json', '--profile', 'guarded', ...files];
    const all = await reconcile(...options);
    expect(all.code, all.stderr).toBe(0);
    const report = JSON.parse(all.stdout);
    expect(report.isClean).toBe(false);
    expect(report.unreadableRows).toEqual(
      planted.map(({ bank, file, line, key, column }) => ({
        bank,
        key,
        place: `${file}:${line}`,
        column,
        reason: expect.stringMatching(column === 'balance' ? /not a decimal/ : /none of/),
      })),
    );
    const badBanks = (key: string) => planted.filter((each) => each.key === key).map(({ bank }) => bank);
    const whole = csvRows('out/reconciled.csv')
      .filter((row) => !row[3])
      .map((row) => row.slice(0, 3));
    expect(whole).toEqual(tableOf(12).filter(([key]) => badBanks(key!).length <= 1));
    const [header, ...breaks] = csvRows('out/breaks.csv');
    expect(new Set(breaks.map(([key]) => key))).toEqual(new Set(planted.map(({ key }) => key)));
    for (const row of breaks)
      expect(['', ...badBanks(row[0]!)]).toContain(row[header!.indexOf('dissenters')]);

    const own = await reconcile(...options, '--for', 'a', '--out', 'own');
    expect(csvRows('own/rejects.csv').slice(1)).toEqual(
      planted
        .filter(({ bank }) => bank === 'a')
        .map(({ file, line, column, cell, key }) => [
          file,
          String(line),
          column,
          cell,
          expect.any(String),
          key,
        ]),
    );
    const seen = [
      own.stdout,
      own.stderr,
      ...readdirSync(folder.at('own')).map((name) => folder.text(`own/${name}`)),
    ];
    expect(seen.join()).not.toMatch(/raw-[bcd]/);
  },
);

it('shows neither the cell nor the key of a bad row if they are sensitive', async () => {
  const { account, balance, currency } = SCHEMA.fields;
  const fields = {
    account: { ...account, sensitive: true },
    balance: { ...balance, sensitive: true },
    currency,
  };
  folder.write('schema.json', { ...SCHEMA, fields });
  for (const file of FOUR) folder.write(file, csvOf([...tableOf(3), ['918273645', 'private-cell', 'EUR']]));
  const { code, stdout } = await reconcile('--max-unreadable-rows', '1', '--json', ...FOUR);
  expect(code).toBe(0);
  expect(JSON.parse(stdout).unreadableRows[0]).toMatchObject({
    key: '***',
    place: 'a.csv:5',
    column: 'balance',
  });
  const reports = ['rejects.csv', 'breaks.csv', 'explain.jsonl', 'report.html'].map((name) =>
    folder.text(`out/${name}`),
  );
  expect([stdout, ...reports].join()).not.toMatch(/918273645|private-cell/);
});

it.each([
  { bad: 1, given: [] },
  { bad: 1, given: ['--skip-bad-rows'] },
  { bad: 23, given: ['--max-unreadable-rows', '2'] },
])('takes $bad bad rows with the options that its refusal under $given proposes', async ({ bad, given }) => {
  for (const file of FOUR) folder.write(file, csvOf(tableOf(30)));
  folder.write('b.csv', csvOf(tableOf(30).map((row, k) => (k < bad ? row.with(2, 'XAU') : row))));
  const refused = await reconcile(...given, ...FOUR);
  expect(refused.code).toBe(2);
  expect(refused.stderr).toContain('"maxUnreadableRows"');

  const [proposed, replaced = ''] = refused.stderr
    .trim()
    .split('`concordat reconcile` ')[1]!
    .split(' instead of ');
  expect(replaced).toBe(given.join(' '));
  const taken = await reconcile(...proposed!.split(' '), ...FOUR);
  expect(taken.code, taken.stderr).toBe(0);
  expect(taken.stdout).toContain('! agreed');
  expect(taken.stdout).toContain('(unreadable)');
  expect(taken.stdout).not.toMatch(/skipped|hidden/);
  expect(folder.text('out/breaks.csv')).toContain('agreed: a;c;d | unreadable: b');
  expect(csvRows('out/reconciled.csv').slice(1)).toEqual(tableOf(30));
});

it('fails the gates and the check for an unreadable row, and proposes nothing for one file', async () => {
  for (const file of FOUR) folder.write(file, csvOf(tableOf(3)));
  folder.write('a.csv', csvOf(tableOf(3).with(1, ['1', '', 'EUR'])));
  const codeWith = async (...gate: string[]) =>
    (await reconcile('--max-unreadable-rows', '1', ...gate, ...FOUR)).code;
  expect(await codeWith('--fail-on', 'not-compared')).toBe(1);
  expect(await codeWith('--max-breaks', '0')).toBe(1);
  expect(await codeWith('--max-breaks', '1')).toBe(0);

  const check = await concordat(folder.path, 'check', '--schema', 'schema.json', 'a.csv');
  expect(check.code).toBe(2);
  expect(check.stdout.replaceAll('\n', ' ')).toContain('--max-unreadable-rows 20');
  expect((await reconcile('a.csv')).stderr).not.toContain('--max-unreadable-rows');
});

it('refuses a bad row of fixed width that ends early, and one that is numbered', async () => {
  for (const file of FOUR) folder.write(file, csvOf(tableOf(3)));
  await write('d.dat', tableOf(3));
  folder.write('d.dat', `${folder.text('d.dat')}\n${'7'.padEnd(16)}7.5\n`);
  const short = await reconcile('--max-unreadable-rows', '9', ...FOUR.with(3, 'd.dat'));
  expect(short).toMatchObject({ code: 2, stderr: expect.stringContaining('d.dat:4:balance') });

  const fields = { ...SCHEMA.fields, copy: { type: 'integer' } };
  folder.write('schema.json', { ...SCHEMA, key: ['account', 'copy'], occurrence: 'copy', fields });
  folder.write('a.csv', csvOf(tableOf(3).with(1, ['1', 'x', 'EUR'])));
  const numbered = await reconcile('--max-unreadable-rows', '9', ...FOUR.slice(0, 3));
  expect(numbered).toMatchObject({ code: 2, stderr: expect.stringContaining('a.csv:3:balance') });
});
