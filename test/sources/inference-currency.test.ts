import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { tiedTo } from '../../src/data/schema/field.js';
import { inferSchema } from '../../src/sources/inference/infer.js';
import { readSample } from '../../src/sources/inference/read-sample.js';
import {
  BANK_STATEMENT_SCHEMAS,
  bankStatementSchema,
} from '../../src/sources/readers/bank-statements/schemas.js';

const folder = mkdtempSync(join(tmpdir(), 'concordat-currency-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  ['amount,unit', '1.50,BGN', ['unit with amount']],
  ['count,Currency,total', '3,euro,1.50', ['currency with total']],
  ['ccy,cents', 'EUR,150', ['ccy with cents']],
  ['buy_ccy,buy,sell_ccy,sell', 'EUR,1.50,USD,1.75', ['buy_ccy with buy', 'sell_ccy with sell']],
  ['amount,airport', '1.50,JFK', []],
  ['name,currency', 'Ada,EUR', []],
])('inference ties the currencies among %s to their amounts, and asks', async (header, cells, ties) => {
  const file = join(folder, 'bank.csv');
  writeFileSync(file, `id,${header}\na,${cells}\nb,${cells}\n`);
  const { questions, dialects: _, ...proposed } = inferSchema('x', [await readSample('bank', file, 10)]);
  const tied = parseSchema(proposed).fields.filter(tiedTo);
  expect(tied.map((field) => `${field.name} with ${tiedTo(field)}`)).toEqual(ties);
  expect(JSON.stringify(questions).match(/the currency of/g) ?? []).toHaveLength(ties.length);
});

it.each(BANK_STATEMENT_SCHEMAS)(
  'the ready schema %s ties amount and currency by having both in its key',
  (name) => {
    expect(bankStatementSchema(name).key).toEqual(expect.arrayContaining(['amount', 'currency']));
  },
);
