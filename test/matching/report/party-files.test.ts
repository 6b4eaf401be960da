import { describe, expect, it } from 'vitest';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import { parseSchema } from '../../../src/data/schema/schema-json.js';
import type { Value } from '../../../src/data/schema/value.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { OpenItems } from '../../../src/matching/core/open-items.js';
import { canonicalRows, type Side } from '../../../src/matching/core/rows.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { type PartyPeriod, partyFiles } from '../../../src/matching/report/party-files.js';

const TEXT = { type: 'string', maxLength: 4000 };
const DAY = 20_000n;
type Row = readonly [ref: string, age: number, cents: number, from?: string, to?: string];

/** Returns the period of one of the parties `a` and `b`, whose files have these rows. */
function periodOf(
  party: 'a' | 'b',
  a: readonly Row[],
  b: readonly Row[],
  sensitive: string[] = [],
): PartyPeriod {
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
  const rules = matchingRules(schema);
  const book = (rows: readonly Row[], counterparty: string): BookRow[] =>
    rows.map(([ref, age, cents, from = 'x', to = 'x'], i) => {
      const values: Value[] = [ref, DAY - BigInt(age), BigInt(cents), from, to];
      return { id: String(i), counterparty, values };
    });
  const sides = {
    first: canonicalRows(rules, book(a, 'b'), 'first'),
    second: canonicalRows(rules, book(b, 'a'), 'second'),
  };
  const rows = { first: sides.first.shared, second: sides.second.shared };
  const side: Side = party === 'a' ? 'first' : 'second';
  const ownRows = sides[side].own;
  const counterparty = party === 'a' ? 'b' : 'a';
  const outcome = {
    period: 0,
    counterparty,
    side,
    rows,
    ownRows,
    matches: matchRows(rules, rows),
    manual: [],
  };
  return { schema, party, members: ['a', 'b'], period: null, outcomes: [outcome], rows: ownRows, today: DAY };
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
  it('show the counterparty’s rows and the differing fields as the party would book them', () => {
    expect(linesOf(textsOf(periodOf('a', A, B))['breaks.csv'])).toEqual([
      '1,with-differences,2,from,b,0.00,,R4,2024-10-02,7.00,p,q,R4,2024-10-02,7.00,z,q',
      '2,unpaired,100,,b,50.00,,OLD,2024-06-26,50.00,x,x,,,,,',
      '3,unpaired,9,,b,2.50,,,,,,,FEE,2024-09-25,-2.50,x,x',
    ]);
    expect(linesOf(textsOf(periodOf('b', A, B))['breaks.csv'])[0]).toBe(
      '1,with-differences,2,to,a,0.00,,R4,2024-10-02,-7.00,q,z,R4,2024-10-02,-7.00,q,p',
    );
  });

  it.each(['a', 'b'] as const)('are the same for %s from its open items as from one period', (party) => {
    const period = periodOf(party, A, B);
    const items = new OpenItems({ ...matchingRules(period.schema), id: 0 }, party);
    items.add(0, period.outcomes[0]!.ownRows);
    items.apply(period.outcomes[0]!);
    expect(textsOf({ ...period, rows: items })).toEqual(textsOf(period));
  });

  it('have the rates, ages, tolerated sum and balance proof', () => {
    const balance = (amount: bigint) => [{ account: 'any', currency: 'EUR', amount }];
    const page = textsOf({
      ...periodOf('a', A, B),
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

  it('mask sensitive values, and the totals and ages that would show them', () => {
    const texts = textsOf(periodOf('a', A, B, ['ref', 'amount', 'day']), { unmaskedBreaks: true });
    const shown =
      texts['breaks.csv']! +
      texts['suggestions.csv'] +
      texts['report.html']!.split('<script')[0]!.split('</style>')[1];
    expect(shown).not.toMatch(/OLD|FEE|50\.00|82\.05|0\.04|2024-|,100,/);
    expect(texts['breaks-unmasked.csv']).toContain('OLD,2024-06-26,50.00');
    expect(Object.keys(textsOf(periodOf('a', A, B), { unmaskedBreaks: true }))).not.toContain(
      'breaks-unmasked.csv',
    );
  });

  it('keep a hostile counterparty’s rows as text, and the page small', () => {
    const hostile = Array.from(
      { length: 1500 },
      (_, i): Row => [`=<img src=x>${i}${'"'.repeat(200)}`, 0, i + 1],
    );
    const texts = textsOf(periodOf('a', [], hostile));
    expect(linesOf(texts['breaks.csv']).filter((line) => line.includes(`"'=<img`))).toHaveLength(1500);
    expect(texts['report.html']).not.toContain('<img src=x>');
    expect(texts['report.html']!.length).toBeLessThan(700_000);
    expect(texts['report.html']).toContain('breaks.csv has all 1,500');
  });
});
