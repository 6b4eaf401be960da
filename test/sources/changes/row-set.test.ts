import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { RowSet } from '../../../src/sources/changes/row-set.js';
import { PageFile } from '../../../src/sources/datasets/page-file.js';

function setOf(rows: readonly string[]): RowSet {
  const set = new RowSet(new PageFile('never written', Infinity));
  for (const row of rows) set.add(utf8(row));
  return set;
}

const textsOf = (set: RowSet): string[] => Array.from(set.rows(), (row) => Buffer.from(row).toString());

describe('a set of rows', () => {
  it('finds and returns every row after it has grown to several pages', () => {
    const rows = Array.from({ length: 1000 }, (_, i) => `${i},`.padEnd(100, 'x'));
    const set = setOf(rows);
    expect(rows.toReversed().map((row) => set.find(utf8(row)))).toEqual([...rows.keys()].reverse());
    expect(set.find(utf8('another row'))).toBe(-1);
    expect(textsOf(set)).toEqual(rows);
  });

  it('counts repeated rows, and keeps the entry of a removed one', () => {
    const set = setOf(['a', 'b', 'a']);
    set.add(utf8('b'), -1);
    expect(textsOf(set)).toEqual(['a', 'a']);
    expect([set.size, set.unused]).toEqual([2, 1]);
  });
});
