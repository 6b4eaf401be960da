// Finds every reconcile function in the documents, docstrings and examples, and attacks it with a Byzantine bank.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect, it } from 'vitest';
import type { Value } from '../../src/data/schema/value.js';
import * as concordat from '../../src/index.js';
import { inputOf, resultOf } from '../../src/protocol/model/outcome/function-call.js';
import { reconcileByRules } from '../../src/protocol/model/outcome/outcome.js';
import { callOf, resolveOutcome } from '../../src/protocol/model/outcome/resolution.js';
import { ROOT } from '../cli/built.js';
import { choices } from '../model/rows/search.js';
import { requestOf } from '../protocol/model/outcome/reconcile-fixture.js';
import { blocksOf, docstringExamples, markdownFiles, type Snippet, textOf } from './documents.js';

type Table = readonly (readonly Value[])[];
interface Example {
  readonly schema: concordat.Schema;
  readonly datasets: Readonly<Record<string, never[]>>;
  readonly reconcileFunction: concordat.ReconcileFunction;
}

/** Matches a member `run`: a property, a shorthand or a method. */
const RUN = /[{,]\s*(?:\/\/.*\s*)*(?:async\s+)?\*?run\s*[:(,}]/g;
/** Matches a helper that builds a function, the function's type, or the option that takes one. A term only names one. */
const USE = /\b(perKey|perField|ReconcileFunction)\b(?!")|\breconcileFunction\s*(\}|:(?! '))/;
/** Matches the places that describe signed bytes, where a member `run` is the run of an epoch. */
const SIGNED_BYTES = /^(docs\/reference\/signed-bytes\.md|examples\/verifier\b)/;
const hasFunction = ({ place, code }: Snippet): boolean =>
  USE.test(code) || (code.search(RUN) >= 0 && !SIGNED_BYTES.test(place));

const found = [
  ...markdownFiles().flatMap((file) =>
    blocksOf(textOf(file)).map(({ code, line }) => ({ place: `${file}:${line}`, code })),
  ),
  ...docstringExamples(),
  ...readdirSync(join(ROOT, 'examples'), { recursive: true })
    .map((name) => `examples/${name}`)
    .filter((file) => /\.[cm]?[jt]s$/.test(file))
    .map((place) => ({ place, code: textOf(place) })),
].filter(hasFunction);

/** A program that applies the function of a module to disputed amounts. */
const CALLER = `
const fields = { payment: { type: 'integer' }, amount: { type: 'decimal', scale: 2 }, currency: { type: 'string' } };
const schema = concordat.defineSchema({ name: 'payments', version: 1, absence: 'vote', key: ['payment'], fields });
const paid = (amount) => [{ payment: 1, amount, currency: 'EUR' }];
const datasets = { a: paid('1.00'), b: paid('2.00'), c: paid('3.00'), d: paid('4.00') };
await concordat.reconcile({ schema, datasets, reconcileFunction });`;

/** Runs a program up to its call of `reconcile` or `Simulation.create`, and returns the options. A program of another form fails the test. */
function exampleOf(code: string): Promise<Example> {
  expect(code.match(RUN), 'an example has one function').toHaveLength(1);
  const source = code.replace(/^export default (.*)/ms, `const reconcileFunction = $1${CALLER}`);
  const module = transformSync(source, { loader: 'ts' }).code;
  const body = module.replaceAll(/import (\{[^}]*\}) from "concordat(?:\/sim)?"/g, 'const $1 = concordat');
  const program = new Function('concordat', `return (async () => {${body}})()`);
  return new Promise((resolve, reject) => {
    const reconcile = (options: Example) => new Promise(() => resolve(options));
    program({ ...concordat, reconcile, Simulation: { create: reconcile } }).then(
      () => reject(new Error('reconcile is not called')),
      reject,
    );
  });
}

const FAR = 10n ** 12n;

/** Yields forgeries of a table: without a row, with extremes, with zeros, and with shifts that keep each column's sum. */
function* forgeriesOf({ keyIndexes }: concordat.Schema, table: Table): Iterable<Table> {
  const altered = (alter: (value: bigint, row: number) => bigint) =>
    table.map((values, row) =>
      values.map((value, f) =>
        typeof value === 'bigint' && !keyIndexes.includes(f) ? alter(value, row) : value,
      ),
    );
  for (const constant of [FAR, -FAR, 0n]) yield altered(() => constant);
  for (const i of table.keys()) {
    yield table.toSpliced(i, 1);
    const next = (i + 1) % table.length;
    yield altered((value, row) => value + (row === i ? FAR : 0n) - (row === next ? FAR : 0n));
  }
}

/** Returns the rows after the function, if the versions that only `late` holds are not opened. */
async function decide(
  { schema, reconcileFunction }: Example,
  tables: readonly Table[],
  late: readonly number[],
  faults = 1,
) {
  const plain = requestOf(schema, faults, tables, {
    opened: ({ column }, version) => column.some((own, bank) => own === version && !late.includes(bank)),
  });
  const request = { ...plain, hasFunction: true };
  const computed = { request, outcome: reconcileByRules(request) };
  const call = callOf(0, computed);
  if (call.keys.length === 0) return [];
  const output = await reconcileFunction.run(
    inputOf(call, computed.outcome.base, new AbortController().signal),
  );
  const { answer } = resultOf(schema, call, output);
  if (typeof answer === 'string') throw new Error(`the output is ${answer}`);
  return resolveOutcome(computed, answer).list.rows;
}

/** Rejects if a Byzantine bank in any position can move a value out of the honest range, or make the whole call fail. */
async function attack(example: Example): Promise<void> {
  const { schema, datasets } = example;
  const tables: Table[] = Object.values(datasets).map((rows) =>
    concordat.Dataset.fromObjects(schema, rows).entries.map(({ values }) => values),
  );
  const forgeries = tables.flatMap((table) => [...forgeriesOf(schema, table)]);
  let decided = 0;
  for (const byzantine of tables.keys()) {
    const honest = [...tables.keys()].filter((bank) => bank !== byzantine);
    const records = honest.flatMap((bank) => tables[bank]!);
    for (const late of [[], honest.slice(1)])
      for (const forgery of forgeries)
        for (const { values } of await decide(example, tables.with(byzantine, forgery), late))
          decided += expectHonest(schema, values, records);
  }
  expect(decided).toBeGreaterThan(0);
}

/** Checks each decided value of a row against the honest records, and returns the number of such values. */
function expectHonest(
  { keyIndexes }: concordat.Schema,
  values: readonly (Value | undefined)[],
  records: Table,
): number {
  const versions = records.filter((record) => keyIndexes.every((f) => record[f] === values[f]));
  const decided = [...values.keys()].filter((f) => values[f] !== undefined && !keyIndexes.includes(f));
  for (const f of decided)
    if (!versions.some((own) => own[f]! <= values[f]!) || !versions.some((own) => own[f]! >= values[f]!))
      throw new Error(`${values[f]} is outside the honest range`);
  return decided.length;
}

/** Returns the indexes of an example's currency and amount. */
const moneyFieldsOf = ({ schema: { fields } }: Example) => ({
  currency: fields.findIndex(({ name }) => name === 'currency'),
  amount: fields.findIndex(({ name }) => name === 'amount' || name === 'price'),
});

/**
 * Rejects if one of four banks can give a row an amount outside the range of the honest banks with its currency. The other
 * three hold any of a few amounts in two currencies.
 */
async function attackAcrossCurrencies(example: Example): Promise<void> {
  const { currency, amount } = moneyFieldsOf(example);
  const [first] = concordat.Dataset.fromObjects(example.schema, Object.values(example.datasets)[0]!).entries;
  const records = ['JPY', 'USD'].flatMap((unit) =>
    [100n, 15000n, 15001n].map((number) => first!.values.with(amount, number).with(currency, unit)),
  );
  for (const chosen of choices(records.length, 4, true)) {
    const held = chosen.map((i) => records[i]!);
    const tables = held.map((record) => [record]);
    for (const { values } of await decide(example, tables, [])) {
      if (values[amount] === undefined || values[currency] === undefined) continue;
      for (const byzantine of held.keys()) {
        const alike = held.filter((own, bank) => bank !== byzantine && own[currency] === values[currency]);
        expectHonest(example.schema, values, alike);
      }
    }
  }
}

it('finds functions in the documents, the docstrings and the examples', () => {
  const folders = found.map(({ place }) => place.split(/[/\\]/)[0]);
  expect(folders).toEqual(expect.arrayContaining(['docs', 'src', 'examples']));
});

it.each(found)('the function of $place withstands a Byzantine bank', async ({ code }) => {
  await attack(await exampleOf(code));
});

const priced = found.filter(({ code }) => /\bprice\b|prudent-amount/.test(code));

it.each(priced)('the function of $place takes no amount across currencies', async ({ code }) => {
  await attackAcrossCurrencies(await exampleOf(code));
});

it.each(priced)('the function of $place takes no currency of a minority', async ({ code }) => {
  const example = await exampleOf(code);
  const { currency, amount } = moneyFieldsOf(example);
  const [first] = concordat.Dataset.fromObjects(example.schema, Object.values(example.datasets)[0]!).entries;
  const currenciesOf = async (held: readonly string[], faults: number) => {
    const tables = held.map((unit, bank) => [first!.values.with(currency, unit).with(amount, BigInt(bank))]);
    return (await decide(example, tables, [], faults)).map(({ values }) => values[currency]);
  };
  expect(await currenciesOf(['AUD', 'USD', 'USD'], 0)).toEqual(['USD']);
  expect(await currenciesOf(['JPY', 'JPY', 'JPY', 'USD', 'USD', 'USD'], 1)).toEqual([undefined]);
});

it('catches a function that sorts amounts whatever their currency', async () => {
  const example = await exampleOf(textOf('examples/prudent-amount.mjs'));
  const run = concordat.perField('amount', (amounts, { faults }) => amounts[faults]);
  const naive = { ...example, reconcileFunction: { name: 'naive', version: 1, run } };
  await expect(attackAcrossCurrencies(naive)).rejects.toThrow('outside the honest range');
});

it.each(found.filter(({ code }) => /\bper(Key|Field)\(/.test(code)))(
  'the function of $place loses only the key whose record makes it throw',
  async ({ code }) => {
    const example = await exampleOf(code);
    const unreadable = new Proxy({}, { get: () => expect.unreachable('this record cannot be read') });
    const run: concordat.ReconcileFunction['run'] = async (input) => {
      const hostile = { ...input.disputes[0]!, sorted: unreadable, claims: unreadable as never };
      const disputes = [hostile, ...input.disputes];
      const [lost, ...output] = await example.reconcileFunction.run({ ...input, disputes });
      expect(lost).toMatchObject({ unresolved: 'it failed for this key' });
      expect(output).toEqual(await example.reconcileFunction.run(input));
      return output;
    };
    await attack({ ...example, reconcileFunction: { ...example.reconcileFunction, run } });
  },
);

it('catches a function that trusts a sum or too few values, or on which one record makes the whole call throw', async () => {
  const books = await exampleOf(found.find(({ code }) => code.includes("name: 'balanced'"))!.code);
  const using = (run: concordat.ReconcileFunction['run']) =>
    attack({ ...books, reconcileFunction: { name: 'naive', version: 1, run } });
  const trustsSum = using((input) => books.reconcileFunction.run({ ...input, disputes: [] }));
  await expect(trustsSum).rejects.toThrow('outside the honest range');
  const second = concordat.perField('amount', (amounts) => amounts[1]);
  await expect(using(second)).rejects.toThrow('outside the honest range');

  const divide = ({ sorted }: concordat.DisputedKey) =>
    void sorted.amount!.map((amount) => 1n / (amount as bigint));
  await expect(using(({ disputes }) => disputes.flatMap((each) => divide(each) ?? []))).rejects.toThrow(
    'by zero',
  );
  await using(concordat.perKey(divide));
});
