import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareValues } from '../../../src/data/resolve/claims.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { changesCsv, reconciledCsv } from '../../../src/report/files/table-csv.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    name: { type: 'string', optional: true },
    id: { type: 'integer' },
    balance: { type: 'decimal', scale: 2, optional: true },
  },
});
const text = (pieces: Iterable<string>): string => [...pieces].join('');

describe('reconciled.csv', () => {
  it('has the schema’s fields in its order and rows by the value of their key', () => {
    const rows = [
      { values: ['Ten, Inc', 10n, 1250n] },
      { values: [null, 9n, -5n] },
      { values: ['Minus', -1n, undefined] },
    ];
    expect(text(reconciledCsv(schema, rows))).toBe(
      'name,id,balance\nMinus,-1,\n,9,-0.05\n"Ten, Inc",10,12.50\n',
    );
    expect(rows[0]!.values[1]).toBe(10n);
  });

  it('has what the banks hold, as it is, unless it is to be harmless in a spreadsheet', () => {
    const rows = [{ values: ['=1+1', 1n, -5n] }];
    expect(text(reconciledCsv(schema, rows))).toContain('\n=1+1,1,-0.05\n');
    expect(text(reconciledCsv(schema, rows, { isNeutral: true }))).toContain("\n'=1+1,1,-0.05\n");
  });

  it('orders composite keys as their values compare', () => {
    const composite = defineSchema({
      name: 'composite',
      version: 1,
      absence: 'vote',
      key: ['text', 'number', 'flag'],
      fields: {
        place: { type: 'integer' },
        flag: { type: 'boolean' },
        number: { type: 'integer' },
        text: { type: 'string' },
      },
    });
    const key = fc.tuple(
      fc.string({
        unit: fc.constantFrom('\0', '\x01', '\x02', '1', '😀', '\uffee'),
        minLength: 1,
        maxLength: 2,
      }),
      fc.oneof(fc.bigInt(-101n, 101n), fc.bigInt(-(2n ** 511n), 2n ** 511n - 1n)),
      fc.boolean(),
    );
    fc.assert(
      fc.property(fc.uniqueArray(key, { selector: String, size: 'medium' }), (keys) => {
        keys.sort(
          (a, b) => compareValues(a[0], b[0]) || compareValues(a[1], b[1]) || compareValues(a[2], b[2]),
        );
        // The first column descends, so the order cannot come from the lines themselves.
        const rows = keys.map((each, i) => ({ values: [BigInt(999 - i), ...each.toReversed()] }));
        const lines = [...reconciledCsv(composite, rows.toReversed())].slice(1);
        expect(lines.map((line) => Number.parseInt(line, 10))).toEqual(keys.map((_, i) => 999 - i));
      }),
    );
  });
});

describe('changes.csv', () => {
  it('lists the keys whose line differs, in key order, and a removed row as it was', () => {
    const row = (id: bigint, balance: bigint | null | undefined) => ({ values: ['a', id, balance] });
    const changes = [
      { before: row(10n, 1n), after: null },
      { before: row(9n, 1n), after: row(9n, undefined) },
      { before: row(3n, null), after: row(3n, undefined) },
      { before: null, after: row(2n, 5n) },
    ];
    expect(text(changesCsv(schema, changes))).toBe(
      'change,name,id,balance\nadded,a,2,0.05\nchanged,a,9,\nremoved,a,10,0.01\n',
    );
  });
});
