import { describe, expect, it, onTestFinished } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { defineDialect, openSource, readCsv, readSource } from '../../../src/sources/index.js';
import { Folder } from '../../cli/folder.js';
import { cellOf, sheetOf, writeWorkbook } from '../forms.js';

const SCHEMA = defineSchema({
  name: 'entries',
  version: 1,
  absence: 'vote',
  key: ['ref'],
  fields: { ref: { type: 'string' }, amount: { type: 'decimal', scale: 2, optional: true } },
});

const read = (text: string, dialect: object = {}) =>
  readCsv(SCHEMA, Buffer.from(text), { file: 'a.csv', dialect: defineDialect(dialect) });

describe('values beside their empty header', () => {
  it.each([
    ['to its right', 'ref,amount,\nA,,\nB,,7.00\n', 3],
    ['to its left', 'ref,,amount\nA,,\nB,7.00,\n', 2],
    ['two columns away', 'ref,amount,,\nA,,,\nB,,,7.00\n', 4],
    ['below a ruled line', 'ref,amount,\n---,---,---\nB,,7.00\n', 3],
  ])('are refused %s', (_, text, column) => {
    expect(() => read(text)).toThrow(
      `a.csv:3: the column "amount" is empty in every row, and column ${column}`,
    );
  });

  it('are refused for a column of debits, although the credits give the field values', () => {
    const dialect = { debits: { amount: 'debit' } };
    expect(() => read('ref,amount,debit,\nA,5.00,,\nB,,,7.00\n', dialect)).toThrow('"debit" is empty');
  });

  it('are refused in a workbook', async () => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    const rows = [
      ['ref', null, 'amount'],
      ['A', '7.00', null],
    ];
    const path = writeWorkbook(
      folder.at('a.xlsx'),
      sheetOf(rows.map((row) => row.map((text) => cellOf('text', text)))),
    );
    await expect(readSource(SCHEMA, await openSource(path))).rejects.toThrow('no header');
  });

  it.each([
    ['the header is moved', 'ref,,amount\nA,,7.00\n', {}, 1],
    ['they get a header of their own', 'ref,amount,note\nA,,7.00\n', {}, 0],
    ['a dialect names them', 'ref,amount,\nA,,7.00\n', { columns: ['ref', '', 'amount'], skipLines: 1 }, 1],
    [
      'a dialect leaves them out',
      'ref,amount,\nA,,7.00\n',
      { columns: ['ref', 'amount', ''], skipLines: 1 },
      0,
    ],
  ])('are accepted once %s', (_, text, dialect, values) => {
    expect(read(text, dialect).columns[1]!.values).toBe(values);
  });
});

it.each([
  ['a delimiter at the end of each line', 'ref,amount,\nA,,\nB,,\n'],
  ['the index of a data frame', ',,amount,ref\n0,x,,A\n1,y,,B\n'],
  ['notes beside another column', 'amount,ref,\n,A,checked\n,B,\n'],
  ['notes beside a column with one value', 'ref,amount,\nA,,checked\nB,7.00,\n'],
])('a table with %s is read', (_, text) => {
  expect(read(text).dataset.size).toBe(2);
});

it('a table with nameless notes is never updated from its changed rows, which may remove its only value', () => {
  expect(read('ref,amount,\nA,,checked\nB,7.00,\n').hasIndependentRows).toBe(false);
  expect(read('ref,amount,\nA,,\nB,7.00,\n').hasIndependentRows).toBe(true);
});
