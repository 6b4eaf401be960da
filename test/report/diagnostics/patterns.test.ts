import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { parseValue, type Value } from '../../../src/data/schema/value.js';
import { isOpened } from '../../../src/protocol/model/conflict/key-class.js';
import { reconcileByRules } from '../../../src/protocol/model/outcome/outcome.js';
import { breakPatterns } from '../../../src/report/diagnostics/patterns.js';
import { TRANSFORMATIONS } from '../../../src/report/diagnostics/transformations.js';
import { requestOf } from '../../protocol/model/outcome/reconcile-fixture.js';

const schemaOf = (x: object) =>
  parseSchema({
    name: 't',
    version: 1,
    absence: 'abstain',
    key: ['id'],
    fields: { id: { type: 'integer' }, x },
  });
const NUMBER = schemaOf({ type: 'integer' });

/** Each row has one value a bank; f is 1. */
function outcomeOf(schema: Schema, rows: readonly Value[][], self: number) {
  const tables = rows[0]!.map((_, bank) => rows.map((row, id) => [BigInt(id), row[bank]!]));
  return reconcileByRules({
    ...requestOf(schema, 1, tables, { self, opened: (row) => isOpened(row.classification) }),
    self,
  });
}
const times = <T>(count: number, row: T): T[] => Array(count).fill(row);

describe('the rules behind breaks', () => {
  it.each([
    ['integer', '-12', '-1200', 'times-100'],
    ['integer', '12', '12000', 'times-1000'],
    ['integer', '1299', '13', 'divided-by-100'],
    ['integer', '-12999', '-12', 'divided-by-1000'],
    ['integer', '5', '-5', 'sign'],
    ['date', '2024-03-04', '2024-04-03', 'day-month'],
    ['timestamp', '1960-03-04T10:00:00Z', '1960-04-03T10:00:00Z', 'day-month'],
    ['string', '007', '7', 'padding'],
    ['string', 'Straße', 'STRASSE', 'case'],
    ['string', 'a', 'a  ', 'trailing-spaces'],
    ['integer', '12', '1201', ''],
    ['integer', '12', '0', ''],
    ['integer', '150', '1', ''],
    ['integer', '1300', '12', ''],
    ['integer', '12', '-1200', ''],
    ['date', '1970-01-02', '1969-12-31', ''],
    ['date', '2024-03-13', '2025-01-03', ''],
    ['timestamp', '2024-03-04T10:00:00Z', '2024-04-03T11:00:00Z', ''],
    ['string', '700', '7', ''],
    ['string', '0', ' ', ''],
    ['string', 'a', 'A ', ''],
  ])('%s %j held as %j matches only the pattern %j', (type, agreed, held, rule) => {
    const field = schemaOf({ type }).fields[1]!;
    const fitting = TRANSFORMATIONS.filter((each) =>
      each.explains(parseValue(field, agreed), parseValue(field, held), field),
    );
    expect(fitting.map(({ name }) => name).join()).toBe(rule);
  });

  it('ignore rare mistakes and unresolved fields, and are reported only to a bank that knows the records', () => {
    const rows = [
      ...times(30, [7n, 7n, 700n, 7n]),
      ...times(2, [7n, 7n, -7n, 7n]),
      ...times(3, [7n, 7n, 700n, 700n]),
    ];
    expect(breakPatterns(NUMBER, outcomeOf(NUMBER, rows, 2).breaks)).toMatchObject([
      { bank: 'bank-2', rule: 'times-100', rows: 30, of: 32 },
    ]);
    expect(breakPatterns(NUMBER, outcomeOf(NUMBER, rows, 0).breaks)).toEqual([]);
  });
});
