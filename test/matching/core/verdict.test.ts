import { describe, expect, it } from 'vitest';
import type { BookExport } from '../../../src/matching/core/book/types.js';
import { checkedAccounts, judgeBook, type VerdictScope } from '../../../src/matching/core/book/verdict.js';
import { TwoBanks } from './two-banks.js';

const members = ['north', 'south'];
const ADDITIONS = { kind: 'additions' } as const;
const closing = (units: number) => ({
  balances: [{ account: 'ACC-1', currency: 'EUR', amount: BigInt(units) * 1000n }],
});

/** Runs one day, on which each bank reads its rows with its own declaration. */
function day(
  rows: string,
  north: Partial<BookExport> = {},
  south: Partial<BookExport> = {},
  banks = new TwoBanks(),
) {
  const [ours, theirs] = rows.split(/\s*\|\s*/);
  banks.north.read(ours!, north);
  banks.south.read(theirs!, south);
  return banks.settle();
}

const accountsOf = ({ north, south }: TwoBanks) =>
  [north, south].flatMap(({ book }) => checkedAccounts(book, members));

/** Returns the verdict at one bank. By default it knows both books, as `concordat match` does. */
const judge = (banks: TwoBanks, scope: Partial<VerdictScope> = {}, at: 'north' | 'south' = 'north') =>
  judgeBook(banks[at].book, { members, confirmed: members, accounts: accountsOf(banks), ...scope });

function said(...args: Parameters<typeof judge>): string {
  const { verdict, reasons } = judge(...args);
  return [verdict, ...reasons.map(({ kind, party }) => `${party} ${kind}`)].join(', ');
}

const PAID = 'n1,-100,A | s1,100,A';

describe('the verdict', () => {
  it.each([
    ['two full exports without breaks', PAID, {}, {}, 'reconciled'],
    ['equal closing balances', PAID, closing(-1100), closing(1100), 'reconciled'],
    ['one closing balance', PAID, {}, closing(1100), 'reconciled'],
    ['a row of the counterparty alone', `${PAID}; s2,7,B`, {}, {}, 'has-breaks, north breaks'],
    [
      'closing balances that differ by an open row',
      `${PAID}; s2,7,B`,
      closing(-1100),
      closing(1107),
      'has-breaks, north breaks',
    ],
    [
      'closing balances that differ',
      PAID,
      closing(-91_100),
      closing(1100),
      'does-not-balance, north balances-differ',
    ],
    [
      'closing balances with the same sign',
      PAID,
      closing(1100),
      closing(1100),
      'does-not-balance, north balances-differ',
    ],
    [
      'equal closing balances despite an open row',
      `${PAID}; s2,7,B; s3,2,C`,
      closing(-1100),
      closing(1100),
      'does-not-balance, north balances-differ, north breaks',
    ],
    ['additions without balances', PAID, ADDITIONS, {}, 'not-checked, north unchecked'],
    ['such additions at the counterparty', PAID, {}, ADDITIONS, 'not-checked, south unchecked'],
    [
      'a first closing balance alone',
      PAID,
      { ...ADDITIONS, ...closing(-1100) },
      {},
      'not-checked, north unchecked',
    ],
    [
      'a first closing balance that the other confirms',
      PAID,
      { ...ADDITIONS, ...closing(-1100) },
      closing(1100),
      'reconciled',
    ],
    [
      'a break among unchecked rows',
      `${PAID}; s2,7,B`,
      ADDITIONS,
      {},
      'has-breaks, north breaks, north unchecked',
    ],
    ['two empty exports', ' | ', {}, {}, 'not-checked, north empty'],
  ] as const)('on %s', (_, rows, north, south, expected) => {
    const banks = day(rows, north, south);
    expect(said(banks)).toBe(expected);
    expect(judge(banks, {}, 'south').verdict).toBe(judge(banks).verdict);
  });

  it('is not-checked after skipped rows, without a result, and for rows that face no member', () => {
    const banks = day(PAID);
    expect(said(banks, { skipped: 1 })).toBe('not-checked, north skipped');
    expect(said(banks, { confirmed: [] })).toBe('not-checked, north unconfirmed');
    banks.north.read('n1,-100,A; n2,-5,B');
    expect(said(banks)).toBe('not-checked, north unconfirmed');
    expect(said(banks, { members: ['north'] })).toBe('not-checked, north outside');
  });

  it('follows the closing balances of additions, and trusts none that is stale', () => {
    const banks = day(PAID, {}, { ...ADDITIONS, ...closing(1100) });
    day('n1,-100,A; n2,-5,B | s2,5,B', {}, { ...ADDITIONS, ...closing(1105) }, banks);
    expect(said(banks)).toBe('reconciled');
    day('n1,-100,A; n2,-5,B; n3,-6,C | s3,6,C', {}, ADDITIONS, banks);
    expect(said(banks)).toBe('not-checked, south unchecked');
    day('n1,-100,A; n2,-5,B; n3,-6,C; n4,-1,D | s4,1,D', {}, { ...ADDITIONS, ...closing(1200) }, banks);
    expect(said(banks)).toBe('does-not-balance, south unexplained');
  });

  it('keeps a difference of the closing balances when a later day states none', () => {
    const banks = day(PAID, closing(-91_100), closing(1100));
    day('n1,-100,A; n2,-5,B | s1,100,A; s2,5,B', {}, {}, banks);
    expect(judge(banks).closings).toMatchObject([{ unexplained: -90_000_000n }]);
  });

  it('explains a row that the counterparty has written off', () => {
    const banks = day(`${PAID}; s2,7,B`, closing(-1100), closing(1107));
    banks.south.approve({ type: 'write-off', ours: [...banks.south.pair.open.values()] });
    expect(said(day(`${PAID}; s2,7,B`, closing(-1100), closing(1107), banks))).toBe('reconciled');
  });

  it('counts a withdrawal that waits, and a gap at either party, as a break', () => {
    const banks = day(PAID, closing(-1100), closing(1100));
    const accounts = accountsOf(banks).map((each) => ({
      ...each,
      gaps: each.book.bank === 'south' ? [0n] : [],
    }));
    expect(said(banks, { accounts })).toBe('has-breaks, south gap');
    banks.north.approve({ type: 'unmatch', period: 1, leaf: 0 });
    expect(said(banks)).toBe('has-breaks, north withdrawals');
  });

  it('neither compares nor shows the balance of an account that also faces others', () => {
    const banks = day(PAID, closing(-91_100), closing(1100));
    const [north, south] = accountsOf(banks);
    const accounts = [north!, { ...south!, faced: ['east', 'north'], unexplained: 5n }];
    expect(judge(banks, { accounts }).reasons).toMatchObject([
      { kind: 'unexplained', party: 'south', amount: null },
    ]);
  });

  it('on a node derives the counterparty’s balance from the pair’s result', () => {
    const { book } = day(`${PAID}; s2,7,B`, closing(-1100)).north;
    expect(judgeBook(book, { members, confirmed: members }).closings).toMatchObject([
      { ours: -1_100_000n, theirs: -1_107_000n, isStated: { ours: true, theirs: false }, unexplained: null },
    ]);
  });
});

describe('an opening row', () => {
  const ROWS = 'n0,-1000; n1,-100,A | s1,100,A';

  it('leaves nothing unexplained at either party, and no break once it is written off', () => {
    const banks = day(ROWS, closing(-1100), closing(1100));
    for (const at of ['north', 'south'] as const)
      expect(said(banks, {}, at)).toBe(`has-breaks, ${at} breaks, north opening-row`);
    expect(judge(banks, {}, 'south').closings).toMatchObject([{ explained: 0n, unexplained: 0n }]);
    banks.north.approve({ type: 'write-off', ours: [...banks.north.pair.open.values()] });
    day(ROWS, closing(-1100), closing(1100), banks);
    expect([said(banks), said(banks, {}, 'south')]).toEqual(['reconciled', 'reconciled']);
  });

  it('counts once in the expected balance, but only as the first row', () => {
    const expected = (rows: string) => judge(day(rows, {}, closing(1100))).closings[0]!.ours;
    expect(expected(ROWS)).toBe(-1_100_000n);
    expect(expected('n1,-100,A; n2,-1000 | s1,100,A')).toBe(-2_100_000n);
  });

  it('explains nothing with another amount', () => {
    const banks = day('n0,-999; n1,-100,A | s1,100,A', closing(-1099), closing(1100));
    expect(judge(banks).verdict).toBe('does-not-balance');
  });
});
