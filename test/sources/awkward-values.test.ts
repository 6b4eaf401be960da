import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { formatValue } from '../../src/data/schema/value.js';
import { defineDialect, openSource, readSource } from '../../src/sources/index.js';
import { numberCell, TOO_MANY_DIGITS } from '../../src/sources/readers/xlsx/numbers.js';
import { Folder } from '../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());
const CENTS = { type: 'decimal', scale: 2 };

/** Reads a file with the single column `v`, and returns its values, refusals and notices. */
async function read(name: string, content: string | Buffer, v: object, dialect = {}): Promise<string> {
  writeFileSync(folder.at(name), content);
  const schema = parseSchema({ name: 'x', version: 1, absence: 'vote', key: ['v'], fields: { v } });
  const source = await openSource(folder.at(name), { dialect: defineDialect(dialect) });
  const { dataset, badRows, notices } = await readSource(schema, source, { skipBadRows: true });
  const values = dataset.entries.map(({ values }) => formatValue(schema.fields[0]!, values[0]!));
  return [...values, ...badRows.map(({ reason }) => reason), ...notices].join('\n');
}

it.each([
  ['900.00+', CENTS, {}, '"negative": ["trailing"]', '900.00'],
  ['19.989999999999998436', CENTS, {}, '"floats": "round"', '19.99'],
  ['19,989999999999998', CENTS, { decimal: ',' }, '"floats": "round"', '19.99'],
  [
    '2026-01-16',
    { type: 'timestamp' },
    { zone: 'Europe/Berlin' },
    '"dateFromMidnight": true',
    '2026-01-15T23:00:00Z',
  ],
])('%s is refused with a hint that reads it', async (cell, field, dialect, hint, value) => {
  const text = `v\n"${cell}"\n`;
  expect(await read('a.csv', text, field, dialect)).toContain(hint);
  expect(await read('a.csv', text, field, { ...dialect, ...JSON.parse(`{${hint}}`) })).toBe(value);
});

it('a number with real further digits gets no hint about floats', async () => {
  expect(await read('a.csv', 'v\n19.98765\n', CENTS)).not.toContain('floats');
});

it.each(['-9+', '+9+', '9-+'])('%s has two signs', async (cell) => {
  expect(await read('a.csv', `v\n${cell}\n`, CENTS, { negative: ['trailing'] })).toContain('is not a number');
});

it('a day number is refused with both of its readings', async () => {
  expect(await read('a.csv', 'v\n20454\n', { type: 'date' })).toMatch(/1955-12-31.*from 1970.*2026-01-01/);
});

it.each([
  [String.raw`{"v":"INV\\\\17"}`, true],
  [String.raw`{"v":"Rent\\nMarch"}`, true],
  [String.raw`{"v":"INV\\17"}`, false],
  [String.raw`{"v":"DOM\\tom"} {"v":"Rent\nMarch"}`, false],
])('the JSON %s may have gone through COPY: %s', async (text, isNoticed) => {
  expect((await read('a.jsonl', text, { type: 'string' })).includes('COPY')).toBe(isNoticed);
});

describe('a number of COBOL', () => {
  function stored(hex: string, layout: object, field: object, dialect = {}) {
    const recordLength = hex.length / 2;
    const fixedWidth = { positions: { v: [1, recordLength] }, recordLength, ...layout };
    return read('a.dat', Buffer.from(hex, 'hex'), field, { fixedWidth, ...dialect });
  }

  it('that is binary and negative gets a notice, unless it is declared to be signed', async () => {
    expect(await stored('7fffff', { binary: ['v'] }, CENTS)).toBe('8388607.00');
    expect(await stored('800000', { binary: ['v'] }, CENTS)).toContain('if it is unsigned');
    expect(await stored('800000', { binary: ['v'], signed: ['v'] }, CENTS)).toBe('-8388608.00');
  });

  it.each([
    ['0010224f', 'ddMMyy', /^2024-02-01$/],
    ['0000105f', 'yyMMdd', /^2000-01-05$/],
    ['001022024f', 'ddMMyyyy', /^2024-02-01$/],
    ['001240201f', 'yyyyMMdd', /is not a date/],
  ])('that is packed as %s is read under %s as %s', async (hex, format, day) => {
    expect(await stored(hex, { packed: ['v'] }, { type: 'date' }, { dateFormats: [format] })).toMatch(day);
  });
});

it.each([
  ['19.9899999999999999998', '19.99'],
  ['-0.0700000000000000000003', '-0.07'],
  ['0.00999999999999999999980', '0.01'],
  ['19.9900000000000001', TOO_MANY_DIGITS],
])('a sheet’s %s is read only if it is a float of 80 bits, as Gnumeric writes them', (stored, cell) => {
  expect(numberCell(stored, 1, false)).toBe(cell);
});
