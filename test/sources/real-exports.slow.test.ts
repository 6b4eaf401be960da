/**
 * Reads the unedited output of PostgreSQL 15.18, MariaDB 10.11.19, ClickHouse 26.7.2 and Spark 4.1.2 in
 * `written/programs`. Each text file has one payment for each of `NAMES`, and was written in Berlin time by the
 * statement in `examples/exports/README.md`. The files `start.*` are the first 400 bytes of ClickHouse's files.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { formatValue } from '../../src/data/schema/value.js';
import { parseCsv } from '../../src/sources/dialects/csv-parser.js';
import { defineDialect } from '../../src/sources/dialects/define-dialect.js';
import { openSource } from '../../src/sources/open.js';
import { readCsv } from '../../src/sources/readers/csv/read-csv.js';
import { readSource } from '../../src/sources/source.js';

const NAMES = [
  'Müller & Söhne',
  'DOM\\user',
  'C:\\new\\table',
  'ends in \\',
  'a\tb',
  'a\nb',
  'a\r\nb',
  'a\rb',
  'say "hi", O\'Neil; a|b',
  '"quoted"',
  '\\N',
  'NULL',
  '\\.',
  '\\x41\\101',
  'a\\\nb',
  '€ 😀',
  '',
];

const written = (name: string) => join(import.meta.dirname, 'written/programs', name);
const example = (name: string) =>
  JSON.parse(readFileSync(join(import.meta.dirname, `../../examples/exports/${name}.json`), 'utf8'));
const schema = parseSchema(example('schema'));
const constants = { bookedAt: '', name: '', settled: '' };
const read = (bytes: Buffer, dialect: object = {}) =>
  readCsv(schema, bytes, { file: 'a.csv', dialect: defineDialect({ constants, ...dialect }) });
const columns = ['reference', 'booked', 'booked_at', 'amount', 'name', 'settled'];
const zone = 'Europe/Berlin';
const TEXT = example('postgres-text.dialect');
const QUOTED = { ...example('mysql-outfile.dialect'), columns, zone };

function expectExact(name: string, dialect: object): void {
  const { entries } = read(readFileSync(written(`${name}.csv`)), dialect).dataset;
  const records = entries.map(({ values }) =>
    schema.fields.map((field, i) => formatValue(field, values[i]!)),
  );
  expect(records.sort()).toEqual(
    NAMES.map((text, i) => [
      `R-${10 + i}`,
      '2024-12-30',
      '-1234567890123456.78',
      '2024-12-30T07:30:00.123Z',
      text,
      'true',
    ]),
  );
}

describe('a text export', () => {
  it.each([
    ['postgres-csv', example('postgres-csv.dialect')],
    ['postgres-text', TEXT],
    ['clickhouse-text', TEXT],
    ['clickhouse-csv', { nulls: ['\\N'], zone }],
    ['mariadb-text', { ...TEXT, columns }],
    ['mariadb-comma', { ...TEXT, columns, delimiter: ',' }],
    ['mariadb-quoted', QUOTED],
    ['mariadb-optional', QUOTED],
    ['spark-csv', { escape: '\\' }],
  ])('is read exactly with its documented dialect: %s', expectExact);

  it.each([
    'postgres-text',
    'clickhouse-text',
    'mariadb-text',
    'mariadb-comma',
    'mariadb-quoted',
    'spark-csv',
  ])('is read exactly with the settings that its refusal names: %s', (name) => {
    let hint = '';
    try {
      read(readFileSync(written(`${name}.csv`)), { zone });
    } catch (error) {
      hint = (error as Error).message;
    }
    const settings = JSON.parse(`{${hint.match(/"\w+": (null|"[^"]*"|\[.*?\])/g)}}`);
    expectExact(name, { ...settings, zone, columns: hint.includes('"columns"') ? columns : null });
  });

  it('gets advice on escapes with the notice about an undeclared \\N', () => {
    const { notices } = read(Buffer.from('reference,booked,amount,name\n"A","2024-12-30","1",\\N\n'));
    expect(notices.join()).toContain('also needs "escape"');
  });

  it('is advised a number of footer rows that includes the declared ones', () => {
    const bytes = Buffer.from('reference,booked,amount\nA,2024-12-30,1\ntotal\nend\n');
    const dialect = defineDialect({ footerRows: 1, constants });
    const { badRows } = readCsv(schema, bytes, { file: 'a.csv', dialect, skipBadRows: true });
    expect(badRows[0]!.reason).toContain('"footerRows": 2');
  });
});

describe('escapes', () => {
  it.each([
    ['DOM\\\\user', {}, true],
    ['"DOM\\\\user"', {}, true],
    ['DOM\\\\user', { escape: '\\' }, true],
    ['a\\nb', { delimiter: '\t' }, true],
    ["O\\'Neil", { quote: null }, true],
    ['DOM\\tom', {}, false],
    ['\\\\host\\share', {}, false],
    ['\\N', { delimiter: '\t' }, false],
    ['"a\\\\\\\\b"', { escape: '\\' }, false],
    ['a\\\\\\\\b', { escape: '\\', quote: null }, false],
  ])('in %s under %j have a notice that they were not read: %s', (cell, dialect, isDue) => {
    const text = `reference,booked,amount,name\nA,2024-12-30,1,${cell}\n`;
    const { notices } = read(
      Buffer.from(text.replaceAll(',', defineDialect(dialect).delimiter ?? ',')),
      dialect,
    );
    expect(/look like escapes.*line 2/.test(notices.join())).toBe(isDue);
  });

  it('give the same rows and lines if a chunk ends at every line end', () => {
    const text = readFileSync(written('mariadb-text.csv'), 'utf8');
    const chunks = text.split(/(?<=[\r\n])/);
    const rows = [...parseCsv(chunks.shift()!, TEXT, 0, () => chunks.shift() ?? null)];
    expect(rows).toEqual([...parseCsv(text, TEXT)]);
    expect(rows.at(-1)!.line).toBe(20);
  });

  it.each([
    [
      'a\t\r\n\r\n\rb\t',
      null,
      [
        ['a', ''],
        ['\rb', ''],
      ],
    ],
    ['"a\\0b"', '"', [['a\0b']]],
  ])('are read in %j', (text, quote, rows) => {
    expect([...parseCsv(text, { ...TEXT, quote })].map(({ cells }) => cells)).toEqual(rows);
  });

  it.each([
    ['DOM\\user', null, /no known escape/],
    ['"C:\\new"', '"', /no known escape/],
    ['a\\', null, /ends within an escape/],
    ['a\nb\r\n', null, /line 2: some rows end in CRLF/],
  ])('are refused in %j', (text, quote, reason) => {
    expect(() => [...parseCsv(text, { ...TEXT, quote })]).toThrow(reason);
  });
});

describe('a binary export', () => {
  async function readParquet(name: string, type: string, names: string[]) {
    const fields = Object.fromEntries(names.map((field) => [field, { type }]));
    const table = parseSchema({ name: 'table', version: 1, absence: 'abstain', key: [names[0]], fields });
    const source = await openSource(written(name), { dialect: defineDialect({ zone }) });
    const { dataset, ...findings } = await readSource(table, source, { skipBadRows: true });
    return { ...findings, values: dataset.entries[0]?.values };
  }

  it("applies the zone to Spark's local times, but not to its INT96 instants", async () => {
    expect(await readParquet('spark-times.parquet', 'timestamp', ['instant', 'local'])).toMatchObject({
      values: ['2026-07-01T07:30:00.250Z', '2026-07-01T07:30:00Z'].map((time) => BigInt(Date.parse(time))),
      notices: [],
    });
  });

  it("has a notice about another writer's INT96", async () => {
    const { notices } = await readParquet('../negative-int96.parquet', 'timestamp', ['at']);
    expect(notices.join()).toContain('"at" is INT96');
  });

  it('gives a full FixedString, and a padded one or an Int128 only after a cast', async () => {
    const file = 'clickhouse-fixed.parquet';
    const { values } = await readParquet(file, 'string', ['whole', 'short_cast', 'wide_cast']);
    expect(values).toEqual(['EUR', 'EU', '53']);
    const { badRows } = await readParquet(file, 'string', ['short', 'wide']);
    const reason = expect.stringContaining('cast it');
    expect(badRows).toMatchObject([{ reason, more: [{ reason }] }]);
  });

  it.each(['Avro', 'ORC', 'Arrow'])('in %s is refused with a way to convert it', (format) => {
    const bytes = readFileSync(written(`start.${format.toLowerCase()}`));
    expect(() => read(bytes)).toThrow(`is ${format}, which is not supported: convert it`);
  });

  it('is not confused with a header that starts alike', () => {
    expect(read(Buffer.from('ORC,reference,booked,amount\nx,A,2024-12-30,1\n')).dataset.size).toBe(1);
  });
});
