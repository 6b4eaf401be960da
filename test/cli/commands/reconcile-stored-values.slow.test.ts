/** Sources whose cells are more than texts. Each refusal is followed by the remedy that it names. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import {
  cellOf,
  FIRST_CUSTOM_STYLE,
  inDuckdb,
  sheetOf,
  writeTable,
  writeWorkbook,
} from '../../sources/forms.js';
import { concordat, ROOT } from '../built.js';
import { Folder } from '../folder.js';
import { compare, runOn } from './own-files.js';

const scratch = new Folder();
afterAll(() => scratch.remove());

/** Returns a workbook with the given cells under `amount`, and their row numbers under `id`. */
function workbook(cells: readonly string[], formats: readonly string[] = []): Buffer {
  const header = ['id', 'amount'].map((name) => cellOf('text', name));
  const rows = cells.map((cell, i) => [cellOf('text', `k${i}`), cell]);
  return readFileSync(writeWorkbook(scratch.at('a.xlsx'), sheetOf([header, ...rows]), 0, '', formats));
}

const numberIn = (format: number): string => `<c s="${FIRST_CUSTOM_STYLE + format}"><v>500</v></c>`;
const errorCell = (name: string): string => `<c t="e"><v>${name}</v></c>`;

/** Returns the dialect that a refusal proposes. */
const proposedIn = (said: string): string => `{${/declare ("\w+": \S+) in a dialect/.exec(said)![1]}}`;

const schemaWith = (amount: object) => ({
  name: 'amounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, amount: { type: 'decimal', scale: 2, optional: true, ...amount } },
});
const WITH_SCHEMA = ['--schema', 'schema.json'];

describe('a workbook', () => {
  it('whose formats show Dr and Cr is refused, and not taken for its opposite', async () => {
    const sides = (last: number) => workbook([0, 1, last].map(numberIn), ['0.00" Dr"', '0.00" Cr"']);
    const { code, said } = await compare({ 'a.xlsx': sides(0), 'b.xlsx': sides(1) });
    expect([code, said]).toEqual([2, expect.stringMatching(/a\.xlsx:3:amount: .*another sign/)]);
  });

  const CURRENCIES = workbook([0, 1].map(numberIn), ['"€"0', '"£"0']);

  it.each([
    ['two currencies', CURRENCIES, '500', ['--key', 'id']],
    ['two currencies in a sensitive field', CURRENCIES, '500', WITH_SCHEMA],
    [
      'two currencies in a selected column',
      CURRENCIES,
      '500',
      ['--key=id', '--ignore=amount', '--where=amount=500'],
    ],
    ['a division by zero', workbook([cellOf('integer', '500'), errorCell('#DIV/0!')]), '', ['--key', 'id']],
  ])('with %s is read with the setting that its refusal names', async (_, book, last, options) => {
    const files = {
      'a.xlsx': book,
      'b.csv': `id,amount\nk0,500\nk1,${last}\n`,
      'schema.json': schemaWith({ sensitive: true }),
    };
    const refused = await compare(files, options);
    expect(refused.code).toBe(2);
    expect((await compare({ ...files, 'a.dialect.json': proposedIn(refused.said) }, options)).code).toBe(0);
  });

  it('has a notice name the currency that it shows throughout', async () => {
    const book = (format: string) => workbook([numberIn(0)], [format]);
    const { code, said } = await compare({ 'a.xlsx': book('"€"0'), 'b.xlsx': book('"£"0') });
    expect([code, said]).toEqual([0, expect.stringMatching(/without the "€".*without the "£"/)]);
  });

  it('with a failed lookup is read as inference proposes, or as its refusal advises', async () => {
    const rates = (rate: string) =>
      workbook([errorCell('#N/A'), cellOf('decimal', rate), cellOf('decimal', '2')]);
    const files = { 'a.xlsx': rates('0.94'), 'b.xlsx': rates('0.95') };
    const { questions: _, ...inferred } = JSON.parse((await runOn(files, 'schema', 'infer')).stdout);
    expect((await compare({ ...files, 'schema.json': inferred }, WITH_SCHEMA)).breaks()).toEqual([
      'k1 amount',
    ]);

    const { said } = await compare({ ...files, 'schema.json': schemaWith({}) }, WITH_SCHEMA);
    const advised = { ...schemaWith({}), dialects: { '*': JSON.parse(proposedIn(said)) } };
    expect((await compare({ ...files, 'schema.json': advised }, WITH_SCHEMA)).breaks()).toEqual([
      'k1 amount',
    ]);
  });
});

it('a column of nulls in DuckDB is empty', async () => {
  const path = scratch.at('nulls.duckdb');
  await inDuckdb(path, (db) =>
    db.run("CREATE TABLE t AS SELECT *, NULL AS note FROM (VALUES ('A'), ('B')) v(id)"),
  );
  const { breaks } = await compare({ 'a.duckdb': readFileSync(path), 'b.csv': 'id,note\nA,\nB,late\n' });
  expect(breaks()).toEqual(['B note']);
});

describe('--where under --key', () => {
  const loans = (owner: string) =>
    ['1.50', '2.25', '20.00'].map((rate, i) => `{"id":"L${i}","rate":${rate},"owner":"${owner}"}\n`).join('');

  it.each([
    ['rate = 1.50|2.25', ['L0', 'L1']],
    ['rate = 1.5|20.0', ['L0', 'L2']],
    ['rate = 2|2.25', ['L1']],
    ['rate != 1.500', ['L1', 'L2']],
  ])('compares a stored number by value in %s', async (condition, keys) => {
    const files = { 'a.jsonl': loans('Ash'), 'b.jsonl': loans('Elm') };
    const { breaks } = await compare(files, ['--key', 'id', '--where', condition]);
    expect(breaks().sort()).toEqual(keys.map((key) => `${key} owner`));
  });

  it('compares stored decimals and times by value, and a text as it is written', async () => {
    const types = { id: 'text', rate: 'decimal(5,2)', due: 'timestamp', code: 'text', owner: 'text' };
    const table = async (name: string, owner: string) => {
      const rows = ['4.10', '4.1'].map((code) => [`L${code}`, '1.50', '2030-03-01 10:00:00', code, owner]);
      return readFileSync(await writeTable(scratch.at(name), { types, rows }));
    };
    const files = {
      'a.parquet': await table('a.parquet', 'Ash'),
      'b.duckdb': await table('b.duckdb', 'Elm'),
    };
    const conditions = ['rate = 1.50', 'due = 2030-03-01T10:00:00.000', 'code = 4.10'];
    const { breaks } = await compare(files, ['--key=id', ...conditions.map((each) => `--where=${each}`)]);
    expect(breaks()).toEqual(['L4.10 owner']);
  });
});

it('bank statements are compared as the refusal of --key advises', async () => {
  const statement = (opening: number) =>
    `:20:A\n:25:1\n:28C:1\n:60F:C300301EUR${opening},\n:61:3003020302D60,NTRFA\n:62F:C300302EUR${opening - 60},\n`;
  const { said, folder, breaks } = await compare({ 'a.sta': statement(1000), 'b.sta': statement(901_000) });
  const [, command, option] = /`concordat (.*)`, and replace --key with (\S+ \S+)/.exec(said)!;
  await concordat(folder.path, ...command!.split(' '));
  const run = await concordat(
    folder.path,
    'reconcile',
    ...option!.split(' '),
    '--max-breaks=0',
    'a.sta',
    'b.sta',
  );
  expect(run.code).toBe(1);
  expect(breaks()).toEqual([expect.stringMatching(/ day_opening_balance$/)]);
});

it.runIf(process.platform === 'linux')(
  'the output of a command is refused as a source, with a remedy',
  () => {
    scratch.write('b.csv', 'id\n1\n');
    const script = '"$0" "$1" reconcile --key id <(cat b.csv) b.csv';
    const args = ['-c', script, process.execPath, `${ROOT}/dist/cli/main.js`];
    const { status, stderr } = spawnSync('bash', args, { cwd: scratch.path, encoding: 'utf8' });
    expect([status, stderr]).toEqual([
      2,
      expect.stringMatching(/not a regular file: .* save that to a file/),
    ]);
  },
);

describe('a stored decimal with a final zero', () => {
  async function database(name: string, type: string, second: string): Promise<Buffer> {
    const path = scratch.at(`${name}.parquet`);
    const rows = `(VALUES (1, '10.50'), (2, '${second}')) t(id, amount)`;
    const copy = `COPY (SELECT id, amount::${type} AS amount FROM ${rows}) TO '${path}'`;
    await inDuckdb(':memory:', (connection) => connection.run(copy));
    return readFileSync(path);
  }

  it('gets no notice if all files store numbers, and is not blamed for a break', async () => {
    const { said, breaks } = await compare({
      'a.parquet': await database('a', 'DECIMAL(12, 2)', '7.25'),
      'b.parquet': await database('b', 'DECIMAL(12, 3)', '725.25'),
    });
    expect(breaks()).toEqual(['2 amount']);
    expect(said).not.toMatch(/read correctly|stored number/);
  });

  it('keeps its notice if one file has texts, and is not blamed for a break in a string field', async () => {
    const files = {
      'a.parquet': await database('a', 'DECIMAL(12, 2)', '7.25'),
      'b.parquet': await database('b', 'DECIMAL(12, 2)', '7.25'),
      'c.parquet': await database('c', 'VARCHAR', '725.25'),
      'schema.json': { ...schemaWith({}), fields: { id: { type: 'string' }, amount: { type: 'string' } } },
    };
    const { said } = await compare(files, WITH_SCHEMA);
    expect(said).toContain('stored number 10.50');
    expect(said).not.toContain('read correctly');
  });
});
