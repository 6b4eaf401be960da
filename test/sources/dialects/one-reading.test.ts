import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { formatValue } from '../../../src/data/schema/value.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/define-dialect.js';
import { readCell } from '../../../src/sources/table/cell.js';
import { Folder } from '../../cli/folder.js';
import { byInference, inferred } from '../layout/ways.js';

const folder = new Folder();
afterAll(() => folder.remove());

const fields = {
  day: { type: 'date' },
  sum: { type: 'decimal', scale: 3 },
  time: { type: 'timestamp' },
  count: { type: 'integer' },
};
const schema = parseSchema({ name: 'x', version: 1, absence: 'vote', key: ['day'], fields });

function read(name: keyof typeof fields, text: string, dialect?: object): string {
  const field = schema.fields.find((each) => each.name === name)!;
  return formatValue(field, readCell(field, text, dialect ? defineDialect(dialect) : PLAIN_DIALECT));
}

describe('a day', () => {
  it.each([
    '2026/03/04',
    '2026.3.4.',
    '2026-3-4',
    '2026年3月4日',
    '4 March 2026',
    '4th March, 2026',
    '04-MAR-2026',
    '04Mar2026',
    'Mar. 4, 2026',
    'Wednesday, March 4, 2026',
    '2026-Mar-04',
  ])('is read from %s, also beside declared formats', (text) => {
    expect(read('day', text)).toBe('2026-03-04');
    expect(read('day', text, { dateFormats: ['M/d/yyyy'] })).toBe('2026-03-04');
    expect(read('time', `${text} 10:00Z`)).toBe('2026-03-04T10:00:00Z');
  });

  it.each([
    '03/04/2026',
    '15/04/2026',
    '4 March 26',
    '20260304',
    '2026/03-04',
    '2026/13/04',
    '31 April 2026',
    '4 Marc 2026',
    'Monday, March 4, 2026',
  ])('is not read from %s', (text) => expect(() => read('day', text)).toThrow('is not a date'));

  it('follows a declared format that puts the day before the month', () => {
    const dialect = { dateFormats: ['yyyy/dd/MM'] };
    expect(read('day', '2026/03/04', dialect)).toBe('2026-04-03');
    expect(() => read('day', '2026/03/15', dialect)).toThrow('is not a date');
  });
});

describe('an amount', () => {
  it.each([
    ['(7.25)', '-7.250'],
    ['7.25-', '-7.250'],
    ['5.-', '5.000'],
    ['-1’250.–', '-1250.000'],
    [' (1,250.50) ', '-1250.500'],
    ['1,250,000', '1250000.000'],
    ['1,23,456.00', '123456.000'],
    ['1’250.00', '1250.000'],
    ['1\u202f250', '1250.000'],
  ])('is read from %s', (text, value) => expect(read('sum', text)).toBe(value));

  it.each(['1,250', '(1,250)', '12,50', '1.250,50', '12,34.50', '(-7)', '-7-', '(7', '7 25', '$7', '50+'])(
    'is not read from %s',
    (text) => expect(() => read('sum', text)).toThrow('"sum"'),
  );

  it('follows the declared notation', () => {
    expect(read('sum', '(1.250,50)', { decimal: ',' })).toBe('-1250.500');
    expect(read('sum', '5,--', { decimal: ',' })).toBe('5.000');
    expect(() => read('sum', '1.250.-')).toThrow('"sum"');
    expect(() => read('sum', '5.-', { negative: ['trailing'] })).toThrow('is not a number');
    expect(() => read('sum', '1.250', { decimal: ',' })).toThrow('is not a number');
    expect(() => read('sum', '(7)', { negative: ['DR'] })).toThrow('is not a number');
    expect(() => read('sum', '1,250.00', { thousands: "'" })).toThrow('is not a number');
  });
});

it('an integer is read from a whole float, unless its zeros may be thousands', () => {
  expect(['12.0', '-12.00'].map((text) => read('count', text))).toEqual(['12', '-12']);
  for (const text of ['12.000', '12.5']) expect(() => read('count', text)).toThrow('is not an integer');
});

describe('inference', () => {
  const fileOf = (...cells: string[]) =>
    folder.write('a.csv', `id,amount\n${cells.map((cell, i) => `K${i},"${cell}"\n`).join('')}`);
  const withoutDollar = { thousands: ',', normalise: { amount: [{ replace: '$', with: '' }] } };

  it.each([
    ['1’250.00', '-4’533.75', { thousands: "'" }],
    ['$1,250.00', '$(4,533.75)', withoutDollar],
    [' $ 1,250.00 ', '($4,533.75)', withoutDollar],
  ])('proposes the dialect that reads %s and %s', async (first, second, dialect) => {
    const files = [fileOf(first, second)];
    expect((await inferred(files)).dialects).toEqual({ a: dialect });
    expect((await byInference(files))[0]!.map(({ amount }) => amount).sort()).toEqual([
      '-4533.75',
      '1250.00',
    ]);
  });

  it.each([
    [
      ['$7.25', '$-', ' $ -   '],
      ['7.25', '0.00', '0.00'],
    ],
    [
      ['7,25 €', '- €'],
      ['7.25', '0.00'],
    ],
    [
      ['$7.25', '$-', '-'],
      ['7.25', '0.00', ''],
    ],
    [
      ['7.25', '5.-'],
      ['7.25', '5.00'],
    ],
  ])('reads the dashes of %j', async (cells, amounts) => {
    const [rows] = await byInference([fileOf(...cells)]);
    expect(rows!.map(({ amount }) => amount ?? '').sort()).toEqual(amounts.sort());
  });

  it.each(['03/04/2026', '1,250'])('keeps %s a text', async (text) => {
    expect((await inferred([fileOf(text, text)])).fields.amount!.type).toBe('string');
  });
});
