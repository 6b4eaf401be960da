// Moves, sorts, repeats and drops whole lines of exports. The oracle is the raw text: two files that differ in
// one amount must not read alike, and a file with titles must read like the one without.
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { isConcordatError } from '../../../src/errors/error.js';
import { Folder } from '../../cli/folder.js';
import { sweep } from '../../sweep.js';
import { byInference, byKey, bySchema, type Records, withUnreadLines } from './ways.js';

const folder = new Folder();
afterAll(() => folder.remove());

const optional = { type: 'string', optional: true };
const FIELDS = {
  ref: { type: 'string' },
  amount: { type: 'decimal', scale: 2 },
  booked: { type: 'date', optional: true },
  payee: optional,
  note: optional,
};
const SCHEMA = { name: 'payments', version: 1, absence: 'vote', key: ['ref'], fields: FIELDS };
const COLUMNS = Object.keys(FIELDS);

const WAYS = {
  'a schema': (files: string[]) => bySchema(files, SCHEMA),
  '--key': (files: string[]) => byKey(files, 'ref'),
  'inference with a key': (files: string[]) => byInference(files, ['ref']),
  inference: (files: string[]) => byInference(files),
};

const TITLES = [
  ['Payments'],
  ['Statement of 31 March 2026'],
  [],
  ['Account', 'Current', 'EUR'],
  ['Balance', '1234.00'],
  ['Closing balance', '2000.00'],
  ['Printed', '2026-03-31'],
  ['Customer:', '4711'],
];

/** An amount that stands nowhere else, so that the text shows which lines have it. */
const MARKED = '55.55';

const anyExport = fc.record({
  delimiter: fc.constantFrom(',', ';', '\t'),
  order: fc.shuffledSubarray(COLUMNS, { minLength: COLUMNS.length }),
  titles: fc.shuffledSubarray(TITLES, { maxLength: 3 }),
  arePadded: fc.boolean(),
  declares: fc.constantFrom('nothing', 'nothing', 'skipLines', 'columns'),
  payments: fc.array(
    fc.record({
      prefix: fc.constantFrom('100', 'R', 'tx-'),
      booked: fc.constantFrom('2026-03-02', '2026-03-15', ''),
      payee: fc.constantFrom('Ada', 'Bo Lind', ''),
      note: fc.constantFrom('rent', '4711', ''),
    }),
    { minLength: 2, maxLength: 6 },
  ),
  marked: fc.nat(),
});
type Export = typeof anyExport extends fc.Arbitrary<infer T> ? T : never;

function linesOf({ delimiter, order, titles, arePadded, payments, marked }: Export): string[] {
  const records = payments.map(({ prefix, ...cells }, i) => {
    const amount = i === marked % payments.length ? MARKED : `${i + 1}.00`;
    const record: Record<string, string> = { ...cells, ref: `${prefix}${i}`, amount };
    return order.map((column) => record[column]!);
  });
  const padded = titles.map((cells) => (arePadded ? order.map((_, c) => cells[c] ?? '') : cells));
  return [...padded, order, ...records].map((cells) => cells.join(delimiter));
}

function dialectOf({ declares, titles, order }: Export): { skipLines?: number; columns?: string[] } {
  if (declares === 'columns') return { skipLines: titles.length + 1, columns: order };
  return declares === 'skipLines' ? { skipLines: titles.length } : {};
}

function save(bank: string, lines: readonly string[], dialect: object): string {
  folder.write(`${bank}.dialect.json`, dialect);
  return folder.write(`${bank}.csv`, `${lines.join('\n')}\n`);
}

const EDITS = {
  move: (lines, from, to) => lines.toSpliced(from, 1).toSpliced(to, 0, lines[from]!),
  'move to the top': (lines, from) => [lines[from]!, ...lines.toSpliced(from, 1)],
  sort: (lines) => lines.toSorted(),
  'sort backwards': (lines) => lines.toSorted().reverse(),
  repeat: (lines, from, to) => lines.toSpliced(to, 0, lines[from]!),
  drop: (lines, from) => lines.toSpliced(from, 1),
  'drop the first': (lines) => lines.slice(1),
} satisfies Record<string, (lines: string[], from: number, to: number) => string[]>;

const anyEdit = fc.tuple(fc.constantFrom(...Object.keys(EDITS)), fc.nat(), fc.nat());

/**
 * Returns whether the user has declared that a line is no record. With `columns`, the last skipped line is
 * declared to be the header, which the reader can check.
 */
function isGivenUp(index: number, lines: readonly string[], table: Export): boolean {
  const { skipLines = 0, columns } = dialectOf(table);
  const lastSkipped = lines.slice(0, skipLines).findLastIndex((line) => /\w/.test(line));
  return index < (columns ? lastSkipped : skipLines);
}

async function unlessRefused(reading: Promise<Records[]>): Promise<Records[] | null> {
  try {
    return await reading;
  } catch (error) {
    if (isConcordatError(error)) return null;
    throw error;
  }
}

/** An export whose first record takes the place of the skipped header if that is lost. Few drawn cases are such. */
const WITH_DECLARED_COLUMNS: Export = {
  delimiter: ',',
  order: COLUMNS,
  titles: [],
  arePadded: false,
  declares: 'columns',
  payments: Array(3).fill({ prefix: 'R', booked: '2026-03-02', payee: 'Ada', note: 'rent' }),
  marked: 0,
};

it('files that differ in an amount never read alike, wherever its line stands', async () => {
  const numRuns = sweep(50, 500);
  const outcomes = { refused: 0, read: 0 };
  await fc.assert(
    fc.asyncProperty(anyExport, fc.array(anyEdit, { maxLength: 3 }), async (table, edits) => {
      let lines = linesOf(table);
      for (const [name, from, to] of edits) {
        if (lines.length > 1) {
          lines = EDITS[name as keyof typeof EDITS](lines, from % lines.length, to % lines.length);
        }
      }
      fc.pre(lines.some((line, i) => line.includes(MARKED) && !isGivenUp(i, lines, table)));

      const changed = lines.map((line) => line.replace(MARKED, '9000.00'));
      const files = [save('north', lines, dialectOf(table)), save('south', changed, dialectOf(table))];
      for (const [way, read] of Object.entries(WAYS)) {
        const tables = await unlessRefused(read(files));
        outcomes[tables ? 'read' : 'refused']++;
        const areAlike =
          tables !== null && isDeepStrictEqual(tables[0], tables[1]) && withUnreadLines(tables).length === 0;
        expect(areAlike, `${way} on\n${lines.join('\n')}\n`).toBe(false);
      }
    }),
    { numRuns, examples: [[WITH_DECLARED_COLUMNS, [['drop the first', 0, 0]]]] },
  );
  expect(Math.min(outcomes.read, outcomes.refused)).toBeGreaterThan(numRuns / 2);
});

it('titles alone never change what is read', async () => {
  await fc.assert(
    fc.asyncProperty(anyExport, async (table) => {
      // Padded, and with its number above the amounts, a title is a record in every respect.
      const hasNumber = table.titles.some(([, value = '']) => /^[\d.]+$/.test(value));
      fc.pre(!(hasNumber && table.arePadded && table.order[1] === 'amount'));

      const clean = { ...table, titles: [] };
      const lines = linesOf(table);
      const files = [save('north', lines, dialectOf(table)), save('south', linesOf(clean), dialectOf(clean))];
      for (const [way, read] of Object.entries(WAYS)) {
        const context = `${way} on\n${lines.join('\n')}\n`;
        const [titled, plain] = (await unlessRefused(read(files))) ?? [];
        expect(titled, context).toHaveLength(table.payments.length);
        expect(titled, context).toEqual(plain);
      }
    }),
    { numRuns: sweep(25, 300) },
  );
});
