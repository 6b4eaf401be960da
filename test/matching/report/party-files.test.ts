import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { type PartyPeriod, partyFiles } from '../../../src/matching/report/party-files.js';
import { type MatchBooksOptions, matchBooks } from '../../../src/matching/sim/simulate-matching.js';
import { booksOf } from '../../../tools/bench/matching/books-of.js';
import { Adversary } from '../../campaign/matching/adversaries.js';

const TEXT = { type: 'string', maxLength: 4000 };
const DAY = 20_000n;
type Row = readonly [ref: string, age: number, cents: number, from?: string, to?: string];

/** Returns the period of one of the parties `a` and `b`, whose files have these rows. */
async function periodOf(
  party: 'a' | 'b',
  a: readonly Row[],
  b: readonly Row[],
  sensitive: string[] = [],
  byzantine?: MatchBooksOptions['byzantine'],
): Promise<PartyPeriod> {
  const types = {
    ref: TEXT,
    day: { type: 'date' },
    amount: { type: 'decimal', scale: 2 },
    from: TEXT,
    to: TEXT,
  };
  const fields = Object.entries(types).map(([name, type]) => [
    name,
    { ...type, sensitive: sensitive.includes(name) },
  ]);
  const schema = parseSchema({
    name: 'nostro',
    version: 1,
    fields: Object.fromEntries(fields),
    matching: {
      amount: 'amount',
      date: 'day',
      mirror: { amount: 'negate', from: { swap: 'to' }, to: { swap: 'from' } },
      passes: [{ key: ['ref'], tolerance: { amount: { absolute: '0.05' } } }],
    },
  });
  const book = (rows: readonly Row[], counterparty: string): BookRow[] =>
    rows.map(([ref, age, cents, from = 'x', to = 'x'], i) => {
      const values: Value[] = [ref, DAY - BigInt(age), BigInt(cents), from, to];
      return { id: String(i), counterparty, values };
    });
  const books = booksOf(
    schema,
    new Map([
      ['a', book(a, 'b')],
      ['b', book(b, 'a')],
    ]),
  );
  const { parties } = await matchBooks(books, 0, { schema, seed: 1, byzantine });
  const own = parties.find(({ name }) => name === party)!;
  return { schema, book: own.book, members: ['a', 'b'], period: null, pairs: own.coSigned, today: DAY };
}

const textsOf = (...args: Parameters<typeof partyFiles>): Record<string, string> =>
  Object.fromEntries(
    [...partyFiles(...args)].map(([name, text]) => [
      name,
      typeof text === 'string' ? text : [...text].join(''),
    ]),
  );
const linesOf = (text = ''): string[] => text.trimEnd().split('\n').slice(1);
/** Returns the words of a section of a page. */
const sectionOf = (page = '', id: string): string =>
  page
    .split(`<section id="${id}"`)[1]!
    .split('</section>')[0]!
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ');

const A: Row[] = [
  ['R1', 0, 1000],
  ['R2', 1, 2003],
  ['R3', 1, -498],
  ['R4', 2, 700, 'p', 'q'],
  ['OLD', 100, 5000],
];
const B: Row[] = [
  ['R1', 0, -1000],
  ['R2', 1, -2000],
  ['R3', 1, 497],
  ['R4', 2, -700, 'q', 'z'],
  ['FEE', 9, 250],
];

describe('the files of a party', () => {
  it('show the counterparty’s rows and the differing fields as the party would book them', async () => {
    expect(linesOf(textsOf(await periodOf('a', A, B))['breaks.csv'])).toEqual([
      '1,with-differences,2,from,b,0.00,,R4,2024-10-02,7.00,p,q,R4,2024-10-02,7.00,z,q',
      '2,unpaired,100,,b,50.00,,OLD,2024-06-26,50.00,x,x,,,,,',
      '3,unpaired,9,,b,2.50,,,,,,,FEE,2024-09-25,-2.50,x,x',
    ]);
    expect(linesOf(textsOf(await periodOf('b', A, B))['breaks.csv'])[0]).toBe(
      '1,with-differences,2,to,a,0.00,,R4,2024-10-02,-7.00,q,z,R4,2024-10-02,-7.00,q,p',
    );
  });

  it('leave all rows open, and name the counterparty, if it has prevented a result', async () => {
    const files = textsOf(await periodOf('a', A, B, [], new Map([[1, new Adversary('change-rows')]])));
    expect(files['breaks.csv']!.match(/,unconfirmed,/g)).toHaveLength(A.length);
    expect(files['report.html']).toContain('No result is confirmed with b');
  });

  it('have the rates, ages, tolerated sum and balance proof', async () => {
    const balance = (amount: bigint) => [{ account: 'any', currency: 'EUR', closing: amount }];
    const page = textsOf({
      ...(await periodOf('a', A, B)),
      balances: balance(18_205n),
      theirBalances: balance(-12_950n),
    })['report.html'];
    expect(sectionOf(page, 'passes')).toContain('exact 1 20.0 % pass 1 2 40.0 % still open 2 40.0 %');
    expect(sectionOf(page, 'ages')).toContain(
      '0 to 7 days 1 1 8 to 30 days 0 1 31 to 90 days 0 0 over 90 days 1 0',
    );
    const proof = sectionOf(page, 'balances');
    expect(proof).toContain('b 82.05 57.00 4.50 0.02 29.53');
    expect(proof).toContain('182.05 stated 129.50 stated 52.52 0.03');
    expect(proof).toContain('tolerances accepted 0.04');
  });

  it('turn the sign of the counterparty’s closing balance also if a field marks the payer', async () => {
    const schema = parseSchema({
      name: 'fees',
      version: 1,
      fields: { amount: { type: 'integer' }, way: { type: 'enum', values: ['in', 'out'] } },
      matching: {
        amount: 'amount',
        payer: { field: 'way', value: 'out' },
        mirror: { way: { map: { in: 'out', out: 'in' } } },
        passes: [],
      },
    });
    const books = new Map([
      ['a', [{ id: '1', counterparty: 'b', values: [5n, 'in'] }]],
      ['b', [{ id: '1', counterparty: 'a', values: [5n, 'out'] }]],
    ]);
    const { book, coSigned } = (await matchBooks(booksOf(schema, books), 0, { schema, seed: 1 })).parties[0]!;
    const theirBalances = [{ account: '', currency: '', closing: -5n }];
    const texts = textsOf({
      schema,
      book,
      members: ['a', 'b'],
      period: null,
      pairs: coSigned,
      theirBalances,
    });
    expect(sectionOf(texts['report.html'], 'balances')).toContain('b 5 expected 5 stated');
  });

  it('mask sensitive values, and the totals and ages that would show them', async () => {
    const texts = textsOf(await periodOf('a', A, B, ['ref', 'amount', 'day']), { unmaskedBreaks: true });
    const shown =
      texts['breaks.csv']! +
      texts['proposals.csv'] +
      texts['report.html']!.split('<script')[0]!.split('</style>')[1];
    expect(shown).not.toMatch(/OLD|FEE|50\.00|82\.05|0\.04|2024-|,100,/);
    expect(texts['breaks-unmasked.csv']).toContain('OLD,2024-06-26,50.00');
    expect(Object.keys(textsOf(await periodOf('a', A, B), { unmaskedBreaks: true }))).not.toContain(
      'breaks-unmasked.csv',
    );
  });

  it('keep a hostile counterparty’s rows as text, and the page small', async () => {
    const hostile = Array.from(
      { length: 1500 },
      (_, i): Row => [`=<img src=x>${i}${'"'.repeat(200)}`, 0, i + 1],
    );
    const texts = textsOf(await periodOf('a', [], hostile));
    expect(linesOf(texts['breaks.csv']).filter((line) => line.includes(`"'=<img`))).toHaveLength(1500);
    expect(texts['report.html']).not.toContain('<img src=x>');
    expect(texts['report.html']!.length).toBeLessThan(700_000);
    expect(texts['report.html']).toContain('breaks.csv has all 1,500');
  });
});
