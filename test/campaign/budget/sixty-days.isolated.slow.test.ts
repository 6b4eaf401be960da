import { describe, expect, it } from 'vitest';
import { guessBound, proposedAllowance } from '../../../src/consortium/manifest/oprf-terms.js';
import { figuresIn, paragraphsOf, textOf } from '../../package/documents.js';
import { BudgetConsortium } from './consortium.js';

/** More rows than the least allowance, so that the formula decides. That allowance is never reduced. */
const ROWS = 1500;
const equalBanks = () => new BudgetConsortium(Array(4).fill(proposedAllowance(ROWS)));

/** So many rows that a bank beyond its ration gets only a tenth of its allowance. */
const MANY_ROWS = 100_000;
const EQUAL = [MANY_ROWS, MANY_ROWS, MANY_ROWS, MANY_ROWS];

/** The share of its rows for which a bank needs one new output on a day. A row that is new to its cache needs two. */
type Changes = (day: number, bank: number, consortium: BudgetConsortium) => number;

/** Lets every honest bank request the outputs of the day's export, and returns the banks that do not obtain them. */
function readExports(consortium: BudgetConsortium, rows: readonly number[], changes: Changes): number[] {
  const { day, honest } = consortium;
  return [...honest.keys()].filter((bank) => {
    const share = day === 0 ? 2 : changes(day, bank, consortium);
    return !consortium.obtain(bank, Math.round(share * rows[bank]!));
  });
}

describe('over 60 days with the proposed allowances, and one bank that serves nobody', () => {
  it.each<[string, number[], Changes]>([
    ['one bank is twice as large', EQUAL.with(0, 2 * MANY_ROWS), () => 0.02],
    ['one bank needs twice as many as the others', EQUAL, (_, bank) => (bank === 0 ? 0.2 : 0.1)],
    ['one bank needs ten times as many as the others', EQUAL, (_, bank) => (bank === 0 ? 0.1 : 0.01)],
    ['one bank needs none', EQUAL, (_, bank) => (bank === 0 ? 0 : 0.1)],
    ['all rows change on one day', EQUAL, (day) => (day === 1 || day === 30 ? 2 : 0.02)],
    ['the table nearly triples on one day', EQUAL, (day) => (day === 3 ? 3.9 : 0.02)],
    [
      'one bank reads a wrong export on the day before all amounts change',
      EQUAL,
      (day, bank) => (day === 9 && bank === 0 ? 2 : day === 10 ? 1 : 0.02),
    ],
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
      expect(readExports(consortium, rows, changes), `day ${consortium.day}`).toEqual([]);
  });

  it('a bank that alone changes a third of its rows daily runs short, unless it has a higher allowance', () => {
    const changes: Changes = (_, bank) => (bank === 0 ? 0.33 : 0.02);
    const firstShortDay = (allowances: number[]): number | null => {
      const consortium = new BudgetConsortium(allowances);
      for (; consortium.day < 60; consortium.nextDay())
        if (readExports(consortium, EQUAL, changes).length > 0) return consortium.day;
      return null;
    };
    expect(firstShortDay(EQUAL)).toBe(24);
    expect(firstShortDay(EQUAL.with(0, 3.3 * MANY_ROWS))).toBeNull();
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

it('the guide states the guesses among four banks with 100,000 rows, of which 1% change daily', () => {
  const allowances = EQUAL.map((rows) => proposedAllowance(rows));
  const consortium = new BudgetConsortium(allowances);
  const guesses: number[] = [];
  for (; consortium.day <= 60; consortium.nextDay()) {
    consortium.guess();
    guesses.push(consortium.guesses);
    expect(readExports(consortium, EQUAL, () => 0.01)).toEqual([]);
  }
  const rounded = [guesses[30]!, guesses[60]! - guesses[30]!].map((count) => Number(count.toPrecision(2)));

  const guide = paragraphsOf(textOf('docs/guides/private-profile.md'));
  const claim = guide.find((paragraph) => paragraph.includes('#the-bound-on-guesses'))!;
  const figures = figuresIn(claim).map((figure) => Number(figure.replaceAll(',', '')));
  expect(figures).toEqual([MANY_ROWS, 1, rounded[0], 30, rounded[1], 30, guessBound(allowances, 1, 30), 30]);
});
