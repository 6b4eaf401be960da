import { expect, it } from 'vitest';
import { parseSchema } from '../../../src/index.js';
import { readCsv } from '../../../src/sources/readers/csv/read-csv.js';

/** Reads a table whose schema has these fields besides `id` and `amount`. */
function read(text: string, others: object = {}) {
  const fields = { id: { type: 'integer' }, amount: { type: 'decimal', scale: 2 }, ...others };
  const schema = parseSchema({ name: 'payments', version: 1, absence: 'vote', key: ['id'], fields });
  return readCsv(schema, new TextEncoder().encode(text), { file: 'a.csv' });
}

const MEMO = { type: 'string', optional: true };
const DITTO_MARKS = 'id,amount,memo\n1,5.00,"\n2,9000.00,"\n';

it('reads lines between stray quotes into a field that every bank must agree on', () => {
  expect(read(DITTO_MARKS, { memo: MEMO }).notices.join()).toContain('look like records');
});

it('refuses them in a field on which other banks may abstain', () => {
  expect(() => read(DITTO_MARKS, { memo: { ...MEMO, empty: 'abstain' } })).toThrow('quotes enclose lines');
});

it('does not take them for prose in a file that puts a space after each delimiter', () => {
  expect(() => read('memo, id, amount\n", 1, 9000.00\n", 2, 5.00\n')).toThrow('quotes enclose lines');
});

it('does not take them for prose if only the rows have such spaces', () => {
  expect(() => read('id,amount,memo\n1, 5.00,"foo\n2, 9000.00, bar"\n')).toThrow('quotes enclose lines');
});
