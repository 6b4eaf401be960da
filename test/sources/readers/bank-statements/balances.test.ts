import fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { Dataset, parseSchema, reconcile } from '../../../../src/index.js';
import { bankStatementSchema, defineDialect, openSource, readSource } from '../../../../src/sources/index.js';
import { Folder } from '../../../cli/folder.js';
import { camt } from './camt-writer.js';

const folder = new Folder();
afterAll(() => folder.remove());
const schema = parseSchema(bankStatementSchema('statement'));

/** An entry in whole euros, booked on a day of March 2030. */
interface Entry {
  readonly day: number;
  readonly amount: number;
}

const sumOf = (entries: readonly Entry[]): number => entries.reduce((sum, { amount }) => sum + amount, 0);
const markOf = (amount: number): string => (amount < 0 ? 'D' : 'C');

/** Returns an MT940 statement that closes on a day. */
function mt940(
  number: number,
  day: number,
  opening: number,
  entries: readonly Entry[],
  account = '7',
): string {
  const balance = (amount: number) => `${markOf(amount)}30030${day}EUR${Math.abs(amount)},`;
  const lines = entries.map(
    ({ day, amount }) => `:61:30030${day}030${day}${markOf(amount)}${Math.abs(amount)},NTRFNONREF\n`,
  );
  return `:20:S\n:25:${account}\n:28C:${number}\n:60F:${balance(opening)}\n${lines.join('')}:62F:${balance(opening + sumOf(entries))}\n-\n`;
}

/** Returns consecutive statements, one for each list of entries. */
const consecutive = (opening: number, parts: readonly (readonly Entry[])[]): string[] =>
  parts.map((entries, i) => {
    const before = parts.slice(0, i).flat();
    const day = Math.max(1, ...[...before, ...entries].map((entry) => entry.day));
    return mt940(i + 1, day, opening + sumOf(before), entries);
  });

/** Returns a BAI2 file with two debits of 2 March, and the given balances in cents by their type codes. */
function bai2(balances: Record<string, number>): string {
  const total = Object.values(balances).reduce((sum, cents) => sum + cents, 6000);
  const summary = Object.entries(balances).map(([code, cents]) => `,${code},${cents},,`);
  return `01,A,B,300303,0700,1,,,2/\n02,B,A,1,300302,,EUR,2/\n03,7,EUR${summary.join('')}/\n16,475,1000,,,,/\n16,475,5000,,,,/\n49,${total},4/\n98,${total},1,6/\n99,${total},1,8/\n`;
}

async function read(name: string, text: string, dialect = {}) {
  const source = await openSource(folder.write(name, text), { dialect: defineDialect(dialect) });
  const { dataset, notices } = await readSource(schema, source);
  const rows = dataset.toObjects();
  const balances = rows
    .filter((row) => row.day_opening_balance !== null)
    .map((row) => `${row.booked} ${Number(row.amount)} ${Number(row.day_opening_balance)}`)
    .sort();
  return { dataset, rows, balances, said: JSON.stringify(notices) };
}

const DEBITS = [-10, -50].map((amount) => ({ day: 2, amount }));

describe('day_opening_balance', () => {
  it('is the sum of all earlier days, however the entries are ordered and cut into statements', async () => {
    const anyEntry = fc.record({
      day: fc.integer({ min: 2, max: 5 }),
      amount: fc.integer({ min: -9, max: 9 }),
    });
    const anyEntries = fc.uniqueArray(anyEntry, { minLength: 1, selector: (each) => JSON.stringify(each) });
    const anyCuts = fc.array(fc.nat(10), { maxLength: 4 });
    const property = fc.asyncProperty(
      anyEntries,
      anyCuts,
      fc.boolean(),
      async (entries, cuts, isReversed) => {
        const bounds = [0, ...cuts.sort((a, b) => a - b)];
        const statements = consecutive(
          20,
          bounds.map((from, i) => entries.slice(from, bounds[i + 1])),
        );
        const { balances, said } = await read(
          'a.sta',
          (isReversed ? statements.reverse() : statements).join(''),
        );
        const expected = entries
          .filter(({ day, amount }) => !entries.some((other) => other.day === day && other.amount < amount))
          .map(({ day, amount }) => {
            const earlier = entries.filter((other) => other.day < day);
            return `2030-03-0${day} ${amount} ${20 + sumOf(earlier)}`;
          });
        expect(balances).toEqual(expected.sort());
        expect(said).not.toContain('not compared');
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });

  it('is kept apart by account, and starts again after a missing statement', async () => {
    const text =
      mt940(1, 2, 1000, DEBITS) + mt940(1, 2, -5, DEBITS, '8') + mt940(3, 4, 70, [{ day: 4, amount: 1 }]);
    expect((await read('a.sta', text)).balances).toEqual([
      '2030-03-02 -50 -5',
      '2030-03-02 -50 1000',
      '2030-03-04 1 70',
    ]);
  });

  it.each([
    [{ '010': 100_000, '015': 94_000 }, ['2030-03-02 -50 1000']],
    [{ '010': 100_000 }, ['2030-03-02 -50 1000']],
    [{ '015': 94_000 }, ['2030-03-02 -50 1000']],
    [{ '045': 94_000 }, []],
  ])('follows from either booked balance of BAI2: %j', async (stated, expected) => {
    const { balances, said } = await read('a.bai', bai2(stated));
    expect(balances).toEqual(expected);
    expect(said).not.toContain('not compared');
  });

  it.each([
    ['a.sta', mt940(1, 2, 1000, DEBITS)],
    ['a.bai', bai2({ '010': 100_000 })],
  ])('is on the lowest amount after the dialect has negated those of %s', async (name, text) => {
    const { balances } = await read(name, text, { negate: ['amount', 'day_opening_balance'] });
    expect(balances).toEqual(['2030-03-02 10 -1000']);
  });

  const ENTRIES = [
    { reference: 'R', isBooked: true, transactions: [{ cents: -6000, name: 'N', reference: 'E' }] },
  ];
  const report = camt(0, 100_000, ENTRIES, { message: '052' });
  const withoutOpening = report.replace(/<Bal>.*OPBD.*\n/, '');

  it.each([
    ['a statement', camt(0, 100_000, ENTRIES), ['2026-01-28 -60 1000']],
    ['a report', report, ['2026-01-28 -60 1000']],
    ['a report with only its last balance', withoutOpening, ['2026-01-28 -60 1000']],
    ['a notification', camt(0, 100_000, ENTRIES, { message: '054' }), []],
  ])('follows from camt in %s', async (_, text, expected) => {
    const { balances, said } = await read('a.xml', text);
    expect(balances).toEqual(expected);
    expect(said).not.toContain('a balance is not compared');
  });

  it('is not computed from a closing balance that is older than the entries', async () => {
    const { balances, said } = await read(
      'a.xml',
      withoutOpening.replace('<Dt><Dt>2026-01-28', '<Dt><Dt>2026-01-27'),
    );
    expect(balances).toEqual([]);
    expect(said).toContain('a balance is not compared');
  });
});

it('the balance of an account without entries gets no notice, because a record carries it', async () => {
  const { said } = await read('a.sta', mt940(1, 2, 1000, DEBITS) + mt940(1, 2, 5, [], '8'));
  expect(said).not.toContain('an account has no entries');
});

describe.each([
  ['before the first entry', mt940(1, 1, 900_940, [])],
  ['within a day', mt940(3, 2, 900_940, [{ day: 2, amount: 1 }])],
  ['back to that with which its day opened', mt940(3, 2, 1000, [{ day: 2, amount: 1 }])],
  ['after the last entry', mt940(3, 3, 900_940, [])],
])('a balance that jumps %s', (_, other) => {
  const text = mt940(2, 2, 1000, DEBITS) + other;

  it('is refused, and the dialect that the error names reads it with a notice', async () => {
    const { message } = await read('a.sta', text).then(
      () => expect.unreachable(),
      (error: Error) => error,
    );
    expect(message).toContain('the balance in line 12 does not follow');
    const dialect = JSON.parse(`{${/"constants": \{.*\}/.exec(message)![0]}}`);
    expect((await read('a.sta', text, dialect)).said).toContain('a balance is not compared');
  });

  it('is read under a schema without balances', async () => {
    const { fields, ...rest } = bankStatementSchema('statement');
    const { day_opening_balance: _, ...others } = fields as Record<string, object>;
    const source = await openSource(folder.write('a.sta', text));
    expect((await readSource(parseSchema({ ...rest, fields: others }), source)).badRows).toEqual([]);
  });
});

it('an intraday report may repeat the balance with which its day opened', async () => {
  const idle = '02,B,A,1,300302,,EUR,3/\n03,7,EUR,010,100000,,/\n49,100000,2/\n98,100000,1,4/\n';
  const text = bai2({ '010': 100_000 }).replace(/^99,.*/m, `${idle}99,206000,2,12/`);
  const { balances, said } = await read('a.bai', text);
  expect(balances).toEqual(['2030-03-02 -50 1000']);
  expect(said).not.toContain('not compared');
});

describe('copies of a statement', () => {
  const DAYS = [2, 3, 4].map((day) => [-10, -20, -20, 30].map((amount) => ({ day, amount })));
  const whole = (opening: number, entries = DAYS.flat()) => read('a.sta', mt940(1, 4, opening, entries));

  /** Returns the number of keys with a break if the last of some banks holds another copy. */
  async function brokenKeys(banks: number, other: Dataset): Promise<number> {
    const { dataset } = await whole(1000);
    const datasets = Array.from({ length: banks }, (_, i) => [`bank${i}`, i < banks - 1 ? dataset : other]);
    const { breaks, notCompared } = await reconcile({
      schema,
      datasets: Object.fromEntries(datasets),
      seed: 1,
      statistics: 'none',
    });
    expect(notCompared).toEqual([]);
    return new Set(breaks.map(({ key }) => Object.values(key!).join())).size;
  }

  it.each([2, 3, 6])('have breaks on each day if one of %i has another balance', async (banks) => {
    // The two equal debits of each day both carry the balance.
    expect(await brokenKeys(banks, (await whole(901_000)).dataset)).toBe(6);
  });

  it('agree if they are cut into days, or if one has no balances', async () => {
    const daily = await read('b.sta', consecutive(1000, DAYS).join(''));
    expect(await brokenKeys(2, daily.dataset)).toBe(0);
    const ledger = Dataset.fromObjects(
      schema,
      daily.rows.map((row) => ({ ...row, day_opening_balance: null })),
    );
    expect(await brokenKeys(2, ledger)).toBe(0);
  });

  it('differ only in a missing entry and in the later balances', async () => {
    expect(await brokenKeys(2, (await whole(1000, DAYS.flat().toSpliced(4, 1))).dataset)).toBe(3);
  });
});
