// The oracle is the generated table itself, from which each file is written.
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { Folder } from '../../cli/folder.js';
import { sweep } from '../../sweep.js';
import { byInference, byKey, bySchema, sorted } from './ways.js';

const folder = new Folder();
afterAll(() => folder.remove());

const fields = {
  ref: { type: 'string' },
  payee: { type: 'string' },
  booked: { type: 'date' },
  amount: { type: 'decimal', scale: 2 },
};
const schema = { name: 'payments', version: 1, absence: 'vote', key: ['ref'], fields };
const COLUMNS = Object.keys(fields);

const anyPayment = fc.record({
  payee: fc.constantFrom(
    'Ada',
    'Doe, Jane',
    'a;b',
    'Łódź | Kraków',
    'say "hi"',
    'two\nlines',
    ' lead',
    'amount',
  ),
  day: fc.integer({ min: 18_000, max: 22_000 }).map((day) => new Date(day * 86_400_000)),
  cents: fc.integer({ min: -999_999_999, max: 999_999_999 }),
});
type Payment = typeof anyPayment extends fc.Arbitrary<infer T> ? T : never;

const english = (options: Intl.DateTimeFormatOptions, locale: string) => (day: Date) =>
  day.toLocaleDateString(locale, { timeZone: 'UTC', ...options });
const isoDay = (day: Date): string => day.toISOString().slice(0, 10);
const DAY_SPELLINGS = [
  isoDay,
  (day: Date) => isoDay(day).replaceAll('-', '/'),
  english({ dateStyle: 'long' }, 'en-GB'),
  english({ dateStyle: 'medium' }, 'en-US'),
  english({ dateStyle: 'full' }, 'en-US'),
];

const plainAmount = (cents: number): string => (cents / 100).toFixed(2);
const grouped = (cents: number): string =>
  Math.abs(cents / 100).toLocaleString('en-US', { minimumFractionDigits: 2 });
const AMOUNT_SPELLINGS = [
  plainAmount,
  (cents: number) => (cents < 0 ? `(${grouped(cents)})` : grouped(cents)),
  (cents: number) => plainAmount(Math.abs(cents)) + (cents < 0 ? '-' : ''),
  (cents: number) => (cents < 0 ? '-' : '') + grouped(cents).replaceAll(',', '’'),
];

const anyLayout = fc.record({
  delimiter: fc.constantFrom(',', ';', '\t', '|'),
  lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
  encoding: fc.constantFrom('utf-8', 'marked utf-8', 'marked utf-16'),
  order: fc.shuffledSubarray(COLUMNS, { minLength: COLUMNS.length }),
  titles: fc.subarray([
    ['Payments, March'],
    ['"Main" account'],
    [],
    ['ref', '4711'],
    ['Printed', '2026-03-31'],
  ]),
  blankColumns: fc.constantFrom([0, 0], [0, 1], [1, 0], [1, 2]),
  arePadded: fc.boolean(),
  hasSeparatorLine: fc.boolean(),
  hasEmptyRow: fc.boolean(),
  isSpaced: fc.boolean(),
  quotesAll: fc.boolean(),
});
type Layout = typeof anyLayout extends fc.Arbitrary<infer T> ? T : never;

const tableOf = (payments: Payment[], spellDay = isoDay, spellAmount = plainAmount) =>
  payments.map(({ payee, day, cents }, i) => ({
    ref: `P-${i}`,
    payee,
    booked: spellDay(day),
    amount: spellAmount(cents),
  }));

function save(name: string, table: Record<string, string>[], layout: Layout): string {
  const { delimiter, order, blankColumns } = layout;
  const [before, after] = blankColumns.map((count) => Array<string>(count).fill(''));
  const width = before!.length + order.length + after!.length;
  const quoted = (cell: string): string =>
    layout.quotesAll || cell.includes(delimiter) || /["\n]/.test(cell)
      ? `"${cell.replaceAll('"', '""')}"`
      : cell;
  const lineOf = (cells: string[]): string =>
    cells.map(quoted).join(layout.isSpaced ? `${delimiter} ` : delimiter);
  // A spreadsheet pads its titles, and a program prints them as they are.
  const titleOf = (cells: string[]): string =>
    layout.arePadded
      ? lineOf(Array.from({ length: width }, (_, c) => cells[c] ?? ''))
      : cells.join(delimiter);

  const rows = [order, ...table.map((row) => order.map((column) => row[column]!))];
  const lines = rows.map((cells) => lineOf([...before!, ...cells, ...after!]));
  if (layout.hasEmptyRow) lines.splice(2, 0, titleOf([]));
  lines.unshift(...(layout.hasSeparatorLine ? [`sep=${delimiter}`] : []), ...layout.titles.map(titleOf));
  const text = (layout.encoding === 'utf-8' ? '' : '\ufeff') + lines.join(layout.lineEnd) + layout.lineEnd;
  return folder.write(name, Buffer.from(text, layout.encoding === 'marked utf-16' ? 'utf16le' : 'utf8'));
}

const anyPayments = fc.array(anyPayment, { minLength: 3, maxLength: 8 });

it('every way of reading gives the table, whatever the layout of each file', async () => {
  await fc.assert(
    fc.asyncProperty(anyPayments, anyLayout, anyLayout, async (payments, first, second) => {
      const table = tableOf(payments);
      const files = [save('north.csv', table, first), save('south.csv', table, second)];
      const expected = [sorted(table), sorted(table)];
      expect(await bySchema(files, schema), 'a schema').toEqual(expected);
      expect(await byKey(files, 'ref'), '--key').toEqual(expected);
      expect(await byInference(files), 'inference').toEqual(expected);
    }),
    { numRuns: sweep(30, 300) },
  );
});

it('a schema and the inference of one file give the values, however days and amounts are spelt', async () => {
  const spellings = fc.tuple(fc.constantFrom(...DAY_SPELLINGS), fc.constantFrom(...AMOUNT_SPELLINGS));
  await fc.assert(
    fc.asyncProperty(anyPayments, anyLayout, spellings, async (payments, layout, [day, amount]) => {
      const files = [save('north.csv', tableOf(payments, day, amount), layout)];
      const expected = [sorted(tableOf(payments))];
      expect(await bySchema(files, schema), 'a schema').toEqual(expected);
      expect(await byInference(files), 'inference').toEqual(expected);
    }),
    { numRuns: sweep(30, 300) },
  );
});

it('a title does not hide the spaces after delimiters in rows whose first cell spans lines', async () => {
  const rows = [1, 2, 3].map((i) => `"two\nlines", "P-${i}", "2026-03-0${i}", "${i}.00"\n`).join('');
  const table = `"payee", "ref", "booked", "amount"\n${rows}`;
  const titled = await byInference([folder.write('north.csv', `Payments, March\n${table}`)]);
  expect(titled).toEqual(await bySchema([folder.write('north.csv', table)], schema));
});

it('the commas of a title and of spelled days are no rival to a delimiter that divides every row', async () => {
  const rows = [1, 2, 3].map((i) => `Ada;${i}.00;P-${i};Apr ${i}, 2026\n`).join('');
  const files = [folder.write('north.csv', `Payments, March\npayee;amount;ref;booked\n${rows}`)];
  expect(await byInference(files)).toEqual(await bySchema(files, schema));
});
