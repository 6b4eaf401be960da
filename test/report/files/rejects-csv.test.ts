import { expect, it } from 'vitest';
import { rejectsCsv } from '../../../src/report/files/result-texts.js';

const SKIPPED = { file: 'a.csv', line: 3, column: 'balance', cell: 'x', reason: 'is no number', more: [] };

it.each([
  ['a clean day', [], []],
  ['a skipped row', [SKIPPED], ['a.csv,3,balance,x,is no number,\n']],
  ['an unreadable row', [{ ...SKIPPED, key: '7' }], ['a.csv,3,balance,x,is no number,7\n']],
])('rejects.csv has the same columns with %s', (_, rows, lines) => {
  expect([...rejectsCsv(rows)]).toEqual(['file,line,column,cell,reason,key\n', ...lines]);
});
