import { expect, it } from 'vitest';
import { bankNames } from '../../src/sources/bank-tables.js';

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
