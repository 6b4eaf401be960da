// Measures all bytes that the banks send in one period of matching, beside swapping files.
//
//   npm run bench -- pairs [PART…] [--banks 100] [--rows 1000000]
//
// `usual`: 2.4% of the rows have no equal row at the counterparty. `late`: in addition, half of the rows differ in a
// tolerated date. `interchange`: real flows between grid operators; it needs CONCORDAT_TEST_DATA.
// The exit code is 1 if a part exceeds its target at the default size.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { brotliCompressSync, gunzipSync } from 'node:zlib';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { formatValue, type Value } from '../../../src/data/schema/value.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { Random } from '../../../src/protocol/local/random.js';
import { matchBooks } from '../../../test/matching/sim/simulate-matching.js';
import { booksOf } from './books-of.js';

interface Input {
  readonly schema: Schema;
  readonly books: Map<string, BookRow[]>;
}

const NOT_EQUAL = 0.024;
/** `late` has no target, because a row that differs in any field travels whole. */
const TARGETS: Readonly<Record<string, number>> = { usual: 8.4e6 };
const ALPHABET = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789'];

const TRADES = parseSchema({
  name: 'trades',
  version: 1,
  fields: {
    counterparty: { type: 'string' },
    reference: { type: 'string' },
    isin: { type: 'string' },
    trade_date: { type: 'date' },
    value_date: { type: 'date' },
    quantity: { type: 'integer' },
    currency: { type: 'string' },
    amount: { type: 'decimal', scale: 2 },
  },
  matching: {
    counterparty: 'counterparty',
    amount: 'amount',
    currency: 'currency',
    date: 'value_date',
    mirror: { amount: 'negate', quantity: 'negate' },
    passes: [{ key: ['reference'], tolerance: { value_date: { days: 2 }, amount: { absolute: '2' } } }],
  },
});

/** Generates trades between uniformly drawn pairs. Of the unequal rows, half lack a counterpart and half differ in amount. */
function trades(banks: number, rows: number, lateShare: number): Input {
  const random = new Random(1);
  const code = (length: number) => Array.from({ length }, () => random.pick(ALPHABET)).join('');
  const names = Array.from({ length: banks }, (_, bank) => `bank-${String(bank).padStart(3, '0')}`);
  const prefixes = names.map(() => code(20));
  const isins = Array.from({ length: 2000 }, () => `XS${code(10)}`);
  const books = new Map(names.map((name) => [name, [] as BookRow[]]));
  let count = 0;
  const book = (bank: number, other: number, values: Value[]) =>
    books
      .get(names[bank]!)!
      .push({ id: `${count++}`, counterparty: names[other]!, values: [names[other]!, ...values] });
  while (count < rows) {
    const buyer = random.int(banks);
    const seller = (buyer + 1 + random.int(banks - 1)) % banks;
    const day = BigInt(20_090 + random.int(5));
    const head = [prefixes[seller] + code(20), random.pick(isins), day];
    const quantity = BigInt(100 * (1 + random.int(1000)));
    const currency = random.pick(['EUR', 'EUR', 'USD', 'GBP']);
    const cents = BigInt(10_000 + random.int(1e9));
    book(buyer, seller, [...head, day + 2n, quantity, currency, -cents]);
    if (count === rows || random.chance(NOT_EQUAL)) continue;
    const delay = random.chance(lateShare) ? BigInt(1 + random.int(2)) : 0n;
    const error = random.chance(NOT_EQUAL / 2) ? BigInt(1 + random.int(400)) : 0n;
    book(seller, buyer, [...head, day + 2n + delay, -quantity, currency, cents + error]);
  }
  return { schema: TRADES, books };
}

function interchange(folder: string): Input {
  const schema = parseSchema({
    name: 'interchange',
    version: 1,
    fields: { counterparty: { type: 'string' }, hour: { type: 'string' }, flow: { type: 'integer' } },
    matching: {
      counterparty: 'counterparty',
      amount: 'flow',
      mirror: { flow: 'negate' },
      passes: [{ key: ['hour'], tolerance: { flow: { absolute: '1', relative: '0.01' } } }],
    },
  });
  const text = gunzipSync(readFileSync(join(folder, 'data/interchange/flows.csv.gz'))).toString();
  const books = new Map<string, BookRow[]>();
  for (const [id, line] of text.trim().split('\n').slice(1).entries()) {
    const [party, counterparty, hour, flow] = line.split(',') as [string, string, string, string];
    if (!books.has(party)) books.set(party, []);
    books.get(party)!.push({ id: `${id}`, counterparty, values: [counterparty, hour, BigInt(flow)] });
  }
  return { schema, books };
}

/** Returns the bytes if each bank sends each counterparty its shared fields as CSV: plain, and with Brotli at its best. */
function swapping({ schema, books }: Input): { plain: number; compressed: number } {
  const { shared, fields } = matchingRules(schema);
  const total = { plain: 0, compressed: 0 };
  for (const rows of books.values()) {
    const files = new Map<string, string[]>();
    for (const { counterparty, values } of rows) {
      if (!books.has(counterparty)) continue;
      if (!files.has(counterparty)) files.set(counterparty, []);
      files.get(counterparty)!.push(`${shared.map((f) => formatValue(fields[f]!, values[f]!)).join()}\n`);
    }
    for (const lines of files.values()) {
      const file = Buffer.from(lines.sort().join(''));
      total.plain += file.length;
      total.compressed += brotliCompressSync(file).length;
    }
  }
  return total;
}

const { values: flags, positionals } = parseArgs({
  args: process.argv.slice(3),
  allowPositionals: true,
  options: { banks: { type: 'string' }, rows: { type: 'string' } },
});
const data = process.env.CONCORDAT_TEST_DATA;
const [banks, rows] = [Number(flags.banks ?? 100), Number(flags.rows ?? 1_000_000)];
const PARTS: Readonly<Record<string, () => Input>> = {
  usual: () => trades(banks, rows, 0),
  late: () => trades(banks, rows, 0.5),
  ...(data && { interchange: () => interchange(data) }),
};
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`;

for (const part of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  const input = PARTS[part]?.();
  if (!input) throw new Error(`the parts are ${Object.keys(PARTS).join(', ')}, not ${part}`);
  const start = process.cpuUsage();
  const { agreement, violations, pairs, traffic } = await matchBooks(booksOf(input.schema, input.books), 0, {
    schema: input.schema,
    seed: 1,
  });
  const { user, system } = process.cpuUsage(start);
  if (!agreement || violations.length > 0 || pairs.unconfirmed > 0)
    throw new Error(`${part}: the period failed`);
  console.log(
    `${part}: ${input.books.size} banks, ${pairs.confirmed} pairs, ${megabytes(traffic.total.bytes)}, ` +
      `${((user + system) / 1e6).toFixed(0)} s of processor time for all banks`,
  );
  for (const [label, { bytes, messages }] of Object.entries(traffic.byLabel))
    console.log(`  ${label.padEnd(28)}${megabytes(bytes).padStart(10)} in ${messages} messages`);
  const { plain, compressed } = swapping(input);
  console.log(`  swapping files: ${megabytes(plain)}, or ${megabytes(compressed)} compressed`);
  if (!flags.banks && !flags.rows && traffic.total.bytes > (TARGETS[part] ?? Number.POSITIVE_INFINITY)) {
    console.log(`  above the target of ${megabytes(TARGETS[part]!)}`);
    process.exitCode = 1;
  }
}
