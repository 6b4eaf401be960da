import { describe, expect, it } from 'vitest';
import { guessBound, proposedAllowance } from '../../../src/consortium/manifest/oprf-terms.js';
import { BudgetConsortium } from './consortium.js';

/** More rows than the least allowance, so that the formula decides. */
const ROWS = 1500;
const EQUAL = [ROWS, ROWS, ROWS, ROWS];
const equalBanks = () => new BudgetConsortium(EQUAL.map((rows) => proposedAllowance(rows)));

/** The share of its rows for which a bank needs one new output on a day. A row that is new to its cache needs two. */
type Changes = (day: number, bank: number, consortium: BudgetConsortium) => number;

describe('over 60 days with the proposed allowances, and one bank that serves nobody', () => {
  it.each<[string, number[], Changes]>([
    ['one bank is twice as large', [2 * ROWS, ROWS, ROWS, ROWS], () => 0.02],
    ['one bank changes 8% of its own rows daily', EQUAL, (_, bank) => (bank === 0 ? 0.16 : 0.02)],
    ['all rows change on one day', EQUAL, (day) => (day === 1 || day === 30 ? 2 : 0.02)],
    [
      'a bank loses its outputs and its counts every week',
      EQUAL,
      (day, bank, consortium) => {
        if (day % 7 !== 1 || day % 3 !== bank) return 0.02;
        consortium.restart(bank, null);
        return 2;
      },
    ],
  ])('every bank obtains its outputs daily when %s', (_, rows, changes) => {
    const consortium = new BudgetConsortium(rows.map((count) => proposedAllowance(count)));
    for (; consortium.day < 60; consortium.nextDay())
      for (const bank of consortium.honest.keys()) {
        const share = consortium.day === 0 ? 2 : changes(consortium.day, bank, consortium);
        expect(consortium.obtain(bank, share * rows[bank]!), `day ${consortium.day}, bank ${bank}`).toBe(
          true,
        );
      }
  });

  it('the guesses reach the stated bound and never exceed it, across restarts, clocks set back and successors', () => {
    const consortium = equalBanks();
    for (let skew = 0; consortium.day < 60; consortium.nextDay()) {
      consortium.guess();
      if (consortium.day % 20 === 7) consortium.succeed();
      if (consortium.day % 10 === 3) skew -= 5;
      for (const bank of consortium.honest.keys()) consortium.restart(bank, undefined, skew);
      consortium.guess();
      expect(consortium.guesses).toBe(consortium.bound);
    }
  });
});

describe('a server that starts with full buckets', () => {
  it.each([
    ['lost counts', null, 0],
    ['a clock that was set a year forward', undefined, 365],
  ])('adds one bucket to the bound after %s', (_, counts, skew) => {
    const consortium = equalBanks();
    consortium.guess();
    consortium.restart(0, counts, skew);
    consortium.guess();
    expect(consortium.guesses).toBe(consortium.bound + consortium.guessesPerRefill);
  });
});

describe('a bank that exceeds its allowance', () => {
  it.each([3, 9])(
    'by %i tables is served as soon as the operators add the tokens that it reports as missing',
    (tables) => {
      const consortium = equalBanks();
      consortium.obtain(0, 2 * ROWS);
      expect(consortium.obtain(0, tables * ROWS)).toBe(false);
      expect(consortium.honest[0]!.client.status.short).toEqual([0, 1, 2]);
      expect(consortium.remedy(0)).toBe(true);
      expect(consortium.honest[1]!.server.usage()[0]!.left).toBe(0);
    },
  );

  it('saves tokens until they cover a whole export, although the export changes every day', () => {
    const consortium = equalBanks();
    const served: boolean[] = [];
    for (; consortium.day < 7; consortium.nextDay()) served.push(consortium.obtain(0, 2.9 * ROWS));
    expect(served).toEqual([true, false, true, false, false, true, false]);
  });
});

it('four banks with 100,000 rows allow 5.1 million guesses in 30 days', () =>
  expect(guessBound(Array(4).fill(proposedAllowance(100_000)), 1, 30)).toBe(5_100_000));
