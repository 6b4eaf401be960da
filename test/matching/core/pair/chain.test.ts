// A bank signs nothing that only its counterparty asserts. North is honest, and south states what each test makes it.

import { describe, expect, it } from 'vitest';
import { Book } from '../../../../src/matching/core/book/book.js';
import { chainsIn, unreportedResults } from '../../../../src/matching/core/pair/chain.js';
import { pairResultDocument } from '../../../../src/matching/core/pair/document.js';
import { type CoSignedResult, pairResultDigest } from '../../../../src/matching/core/pair/result.js';
import { createConsortium } from '../../../../src/protocol/local/consortium.js';
import { Random } from '../../../../src/protocol/local/random.js';
import { consortiumOf, pairsUnder, suite } from '../receipt-fixture.js';
import { MONDAY, type Party, TwoBanks } from '../two-banks.js';

const TODAY = Number(MONDAY);
const BOTH = 'n1,-100,A; n2,-900000,B | s1,100,A; s2,900000,B';
const NORTH_CANCELS = 'n1,-100,A | s1,100,A; s2,900000,B';
const SOUTH_CANCELS = 'n1,-100,A; n2,-900000,B | s1,100,A';

/** Runs a period in which the banks state these days, counted from today. The rules allow withdrawals for 90 days. */
function period(banks: TwoBanks, rows: string, northsDay: number, southsDay: number): TwoBanks {
  const [north, south] = rows.split(' | ');
  banks.north.read(north!, { day: TODAY + northsDay });
  banks.south.read(south!, { day: TODAY + southsDay });
  return banks.settle();
}

const lastDocument = ({ north: { book } }: TwoBanks) =>
  pairResultDocument(book.rules, unreportedResults(book).at(-1)!);
const northsTotal = (banks: TwoBanks): number => Number(lastDocument(banks).agreed![0]!.totals[0]);

describe('the days of the readings', () => {
  it.each([100, 15, -15, -TODAY])('allow no result if they are %i days apart', (distance) => {
    const banks = period(period(new TwoBanks(), BOTH, 0, 0), NORTH_CANCELS, 0, distance);
    expect(banks.status).toBe('1 PAIR_DAYS_APART, 1 PAIR_DAYS_APART');
  });

  it.each([3, 7, 14, -14])('allow a result if they are %i days apart, which has both', (distance) => {
    const banks = period(new TwoBanks(), BOTH, 0, distance);
    expect(banks.status).toBe('1, 1');
    expect(lastDocument(banks)).toMatchObject({ day: null, days: ['2026-03-02', expect.any(String)] });
    expect(lastDocument(period(banks, BOTH, 1, 1)).day).toBe('2026-03-03');
  });

  it('invite the bank whose reading is too old, once, and its next reading has a result', () => {
    const banks = period(new TwoBanks(), BOTH, 0, 20);
    banks.south.read('s1,100,A', { day: TODAY + 21 });
    const invited = () => [banks.north, banks.south].map(({ machine }) => machine.pairs[0]!.isInvited);
    banks.settle();
    expect(invited()).toEqual([true, false]);
    banks.north.read('n1,-100,A', { day: TODAY + 21 });
    expect(invited()).toEqual([false, false]);
    expect(banks.settle().status).toBe('1, 1');
  });

  it('invite a bank that has used up its attempts, once the other has read on a later day', () => {
    const banks = new TwoBanks();
    const isInvited = () => banks.north.machine.pairs[0]!.isInvited;
    banks.south.restart({ limits: { rows: 1, bytes: 1000 } });
    period(banks, BOTH, 0, 0).south.read('s1,100,A', { day: TODAY });
    banks.settle();
    expect(isInvited()).toBe(false);
    banks.south.read('s1,100,A', { day: TODAY + 1 });
    banks.settle();
    expect(isInvited()).toBe(true);
  });

  it('do not let the counterparty age this bank’s breaks', () => {
    const { north } = period(new TwoBanks(), 'n1,-5,A | s1,7,B', 0, -14);
    expect(north.pair.breaks(true).map(({ since }) => since)).toEqual([TODAY, TODAY]);
  });

  it.each([
    [-14, 0],
    [0, 14],
    [-14, 14],
  ])('never keep a cancelled row in the balance, if south is off by %i and then %i', (before, after) => {
    const early = period(period(new TwoBanks(), BOTH, 0, before), NORTH_CANCELS, 1, 1 + after);
    expect(northsTotal(early)).toBe(-100);
    const last = period(period(new TwoBanks(), BOTH, 0, before), NORTH_CANCELS, 90, 90 + after);
    expect(last.status).toBe('1 PAIR_WITHDRAWAL_DISPUTED, 1 PAIR_WITHDRAWAL_DISPUTED');
  });

  it.each([
    [14, 0],
    [0, -14],
  ])('never let south withdraw an old match alone, if it is off by %i and then %i', (before, after) => {
    const banks = period(period(new TwoBanks(), BOTH, 0, before), SOUTH_CANCELS, 91, 91 + after);
    expect(banks.north.status).toBe('1 PAIR_WITHDRAWAL_DISPUTED');
  });

  it('stop being disputed once the match is old by the days of both banks', () => {
    const banks = period(period(new TwoBanks(), BOTH, 0, 0), SOUTH_CANCELS, 91, 90);
    expect(period(banks, SOUTH_CANCELS, 92, 91).status).toBe('2, 2');
    expect(banks.books).toContain('n2 withdrawal-requested');
  });
});

describe('a restart', () => {
  const lastOf = ({ book, counterparty }: Party) => chainsIn(book.store).get(counterparty)!.last!;
  const loseDisk = (party: Party) => party.restart({ book: new Book(party.book.rules, party.book.bank) });

  function replaceLast(party: Party, last: CoSignedResult): void {
    chainsIn(party.book.store).set(party.counterparty, { attempt: 9, prepared: null, last });
    party.restart();
  }

  function restart(banks: TwoBanks): TwoBanks {
    for (const party of [banks.north, banks.south]) party.approve({ type: 'restart' });
    return banks.day(BOTH);
  }

  it.each([{ period: 1_000_000 }, { isRestart: true }])('follows no result with a forged %o', (forged) => {
    const banks = new TwoBanks().day(BOTH).day(BOTH);
    const last = lastOf(banks.south);
    replaceLast(banks.south, { ...last, result: { ...last.result, ...forged } });
    expect(restart(banks).north.status).toBe('2 PAIR_RESULT_UNPROVEN');
  });

  it('follows no result that the counterparty has signed with a third bank', async () => {
    const consortium = consortiumOf({ west: 1, south: 2, north: 3 });
    const banks = new TwoBanks();
    banks.north.restart({ earlierManifests: [consortium.manifest] });
    const { withEast: ofWestAndSouth } = await pairsUnder(consortium);
    replaceLast(banks.south, ofWestAndSouth);
    expect(restart(banks).north.status).toBe('0 PAIR_RESULT_UNPROVEN');
  });

  it('follows the restart that has voided a result, and not that result', () => {
    const voided = lastOf(new TwoBanks().day(BOTH).north);
    const banks = restart(new TwoBanks());
    const { result } = lastOf(banks.south);
    replaceLast(banks.north, voided);
    expect(lastOf(restart(banks).south).result.parent).toEqual(pairResultDigest(result));
  });

  it('follows a result under earlier keys that this bank has lost, given that manifest', () => {
    const banks = new TwoBanks().day(BOTH);
    const { north, south } = banks;
    const earlier = north.options.manifest;
    const terms = { name: 'two', ids: ['north', 'south'], faults: 0, schema: earlier.schema, suite };
    const { manifest, secrets } = createConsortium({ ...terms, random: new Random(2) });
    for (const [i, party] of [north, south].entries()) party.restart({ manifest, secrets: secrets[i]! });
    loseDisk(north);
    expect(restart(banks).north.status).toBe('0 PAIR_RESULT_UNPROVEN');
    north.restart({ earlierManifests: [earlier] });
    expect(banks.day(BOTH).status).toBe('2, 2');
  });
});
