import { describe, expect, it, onTestFinished } from 'vitest';
import { parseSchema } from '../../src/index.js';
import { dialectInForce } from '../../src/node/service/node-dialect.js';
import { bankNames, dialectFileOf } from '../../src/sources/bank-tables.js';
import { Folder } from '../cli/folder.js';

it.each([
  ['north/a.csv west.csv south/a.csv', 'north west south'],
  ['north/2026/a.csv south/2026/a.csv', 'north south'],
  ['a.csv a.parquet', 'a.csv a.parquet'],
  ['book.xlsx#Jan book.xlsx#Feb', 'Jan Feb'],
  ['north/a.duckdb#t south/a.duckdb#t', 'north south'],
  ['postgres://me@host/db#old postgres://me@host/db#new', 'old new'],
  ['postgres://me@north/db#t postgres://me@south/db#t', 'north south'],
  ['north/a.csv south/a.csv north.csv', 'a-1 a-2 north'],
])('names the banks of %s', (files, names) => expect(bankNames(files.split(' ')).join(' ')).toBe(names));

it.each(['a.csv x/../a.csv', 'a.xlsx a.xlsx#Jan', 'postgres://me@host/db#t postgres://you@host/db#t'])(
  'refuses %s, which could compare a table with itself',
  (files) => expect(() => bankNames(files.split(' '))).toThrow('are one file'),
);

it('a database whose name no bank can have gets a description file as its remedy', () => {
  const url = `postgres://me@host/${'ж'.repeat(20)}#t`;
  expect(() => bankNames([url])).toThrow('NAME.source.json');
  expect(bankNames(['north.source.json'])).toEqual(['north']);
});

describe('a file beside bank-b.csv', () => {
  function folderWith(names: string): Folder {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    for (const name of ['bank-b.csv', ...names.split(', ')]) folder.write(name, '{}');
    return folder;
  }

  it.each([
    'bank-b.dialect.json.txt',
    'bank-b.csv.dialect.json.json',
    'bank-b.dialect',
    'bank-b.dialect.jsn',
    'bank-b.dialect..json',
    'bank-b.dialect json',
    'bank-b.dialect (1).json',
    'bank-b-dialect.json',
    'bank-bdialect.json',
    'bank-b.json.dialect',
    'bank-b.dialectjson',
    'bank-b.dialects.json',
    'bank-b.dailect.json',
    'Bank_B.Dialect.JSON',
    'bank-b.tsv.dialect.json',
  ])('is refused as a misnamed dialect if it is called %s', (name) => {
    expect(() => dialectFileOf(folderWith(name).at('bank-b.csv'))).toThrow(
      `${name}: it seems to be the dialect of bank-b.csv, but is misnamed. Rename it to bank-b.dialect.json`,
    );
  });

  it.each([
    'bank-a.dialect.json',
    'bank-b-2.dialect.json',
    'bank.dialect.json',
    'dialect.json',
    'bank-b.dialect.json.bak',
    'bank-b.dialect.json~',
    'bank-b.direct.json',
    'bank-b.schema.json',
    'bank-b.tsv.dialect.json, bank-b.tsv',
    'bank_b.dialect.json, bank_b.csv',
    'bank-b.xlsx#May.dialect.json',
  ])('is not taken for its dialect among %s', (names) => {
    expect(dialectFileOf(folderWith(names).at('bank-b.csv'))).toBeUndefined();
  });

  it('is refused although the dialect exists too, because an editor may have saved a change there', () => {
    const folder = folderWith('bank-b.dialect.json, bank-b.dialect.json.txt');
    expect(() => dialectFileOf(folder.at('bank-b.csv'))).toThrow(
      'Move its settings into bank-b.dialect.json',
    );
  });

  it.each(['day-3.dialect.txt', 'day-{epoch}.dialect.txt'])('is refused by a node if it is %s', (name) => {
    const fields = { id: { type: 'integer' } };
    const schema = parseSchema({ name: 't', version: 1, absence: 'vote', key: ['id'], fields });
    const source = folderWith(name).at('day-{epoch}.csv');
    expect(() => dialectInForce({ source }, schema, 3)).toThrow('is misnamed');
  });
});
