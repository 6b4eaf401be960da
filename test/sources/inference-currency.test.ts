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

async function infer(header: string, cells: string) {
  const file = join(folder, 'bank.csv');
  writeFileSync(file, `id,${header}\na,${cells}\nb,${cells}\n`);
  return inferSchema('x', [await readSample('bank', file, 10)]);
}

it.each([
  ['amount,unit', '1.50,BGN', ['unit with amount']],
  ['Currency,total', 'euro,1.50', ['currency with total']],
  ['ccy,cents', 'EUR,150', ['ccy with cents']],
  ['amount,airport', '1.50,JFK', []],
  ['name,currency', 'Ada,EUR', []],
])('inference ties the currencies among %s to their amounts, and asks', async (header, cells, ties) => {
  const { questions, dialects: _, ...proposed } = await infer(header, cells);
  const tied = parseSchema(proposed).fields.filter(tiedTo);
  expect(tied.map((field) => `${field.name} with ${tiedTo(field)}`)).toEqual(ties);
  expect(JSON.stringify(questions).match(/the currency of/g) ?? []).toHaveLength(ties.length);
});

it.each([
  ['cents,ccy,rate', '150,EUR,1.25'],
  ['buy_ccy,sell_ccy,amount', 'EUR,USD,1.75'],
])('inference ties no currency among %s, and asks for its amount', async (header, cells) => {
  const { questions, fields } = await infer(header, cells);
  expect(Object.values(fields).filter(({ resolve }) => resolve)).toEqual([]);
  expect(JSON.stringify(questions)).toContain('Which field has that amount?');
});

it.each(BANK_STATEMENT_SCHEMAS)(
  'the ready schema %s ties amount and currency by having both in its key',
  (name) => {
    expect(bankStatementSchema(name).key).toEqual(expect.arrayContaining(['amount', 'currency']));
  },
);
