import { describe, expect, it } from 'vitest';
import { type Party, TwoBanks } from '../two-banks.js';

const REVERSED = 'n1,-5,A; n2,5,A,1';
const breaksOf = ({ pair }: Party) =>
  pair.breaks(true).map(({ ours, theirs }) => `${ours.length} ours, ${theirs.length} theirs`);

describe('a booking that a result frees, and that offsets against its reversal', () => {
  const matched = () => new TwoBanks().day('n1,-5,A | s1,5,A');

  it('is no break of the counterparty that has cancelled its row', () => {
    const banks = matched().day(`${REVERSED}; n3,-7,B | s3,7,B`);
    expect(banks.books).toBe('n3=s3, n1+n2 offset');
    expect(breaksOf(banks.south)).toEqual([]);
    expect(banks.south.pair.proofs()).toEqual(banks.day(`${REVERSED}; n3,-7,B | s3,7,B`).south.pair.proofs());
  });

  it('leaves the counterparty only its own row after an unmatching by hand', () => {
    const banks = matched();
    banks.north.approve({ type: 'unmatch', period: 1, leaf: 0 });
    expect(banks.day(`${REVERSED} | s1,5,A`).books).toBe('n1+n2 offset, s1 unpaired');
    expect(breaksOf(banks.south)).toEqual(['1 ours, 0 theirs']);
  });

  it('is no break of the counterparty after a restart', () => {
    const banks = matched();
    for (const party of [banks.north, banks.south]) party.approve({ type: 'restart' });
    expect(banks.day(`${REVERSED}; n3,-7,B | s3,7,B`).books).toBe('n3=s3, n1+n2 offset');
    expect(breaksOf(banks.south)).toEqual([]);
  });
});

it('remembers only the open rows of withdrawn groups, so that a counterparty cannot pile them up', () => {
  const banks = new TwoBanks();
  const none = { first: [], second: [] };
  const terms = { withdrawals: none, days: { first: 0, second: 0 }, isRestart: false };
  const leftOver: string[] = [];
  for (const round of [1, 2, 3]) {
    // South splits north's row into eight, and then cancels all but one of them.
    const group = Array.from({ length: 8 }, (_, i) => `s${round}${i},1,R${round}${i},0,B${round}`);
    const north = [1, 2, 3].slice(0, round).map((each) => `n${each},-8,B${each}`);
    banks.day(`${north.join('; ')} | ${[...leftOver, ...group].join('; ')}`);
    expect([...banks.north.pair.matches.values()]).toMatchObject([{ kind: 'grouped' }]);
    leftOver.push(group[0]!);
    banks.day(`${north.join('; ')} | ${leftOver.join('; ')}`);
    expect(banks.north.pair.offer(terms).restrictions.ceilings.size).toBe(2 * round);
  }
});
