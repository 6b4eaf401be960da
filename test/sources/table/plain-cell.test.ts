import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { defineDialect, PLAIN_DIALECT } from '../../../src/sources/dialects/dialect.js';
import { readCell } from '../../../src/sources/table/cell.js';
import { plainCellReader } from '../../../src/sources/table/plain-cell.js';

const { fields } = parseSchema({
  name: 'cells',
  version: 1,
  absence: 'vote',
  key: ['text'],
  fields: {
    text: { type: 'string', maxLength: 3 },
    code: { type: 'string', normalise: ['trim', 'collapse-spaces', 'upper', 'nfkc'] },
    lower: { type: 'string', normalise: ['lower'] },
    count: { type: 'integer', min: '0', max: '50' },
    amount: { type: 'decimal', scale: 1 },
  },
});
const dialects = [
  PLAIN_DIALECT,
  defineDialect({ decimal: ',', thousands: '.' }),
  defineDialect({ nulls: ['A', '0'] }),
];

it('the fast path reads a cell like the general reader, or declines it', () => {
  const answered = new Set<string>();
  const unit = fc.constantFrom(...'0011995.-Aa é\u0007');
  for (const text of fc.sample(fc.string({ unit, maxLength: 4 }), { numRuns: 400, seed: 1 }))
    for (const dialect of dialects)
      for (const field of fields) {
        const value = plainCellReader(field, dialect)?.(text) ?? null;
        if (value === null) continue;
        expect(value).toBe(readCell(field, text, dialect));
        answered.add(field.name);
      }
  expect([...answered].sort()).toEqual(['amount', 'code', 'count', 'text']);
});
