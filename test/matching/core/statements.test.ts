// Exports that are corrected, repeated, late or reported twice, from their files to the book.

import { describe, expect, it } from 'vitest';
import { dateOf, type Entry, FedBook, WRITERS } from './statement-files.js';

/** Returns a writer of short statements. An entry is an amount on the statement's day, or has an earlier day. */
const short =
  (format: keyof typeof WRITERS) =>
  (
    day: number,
    opening: number,
    entries: readonly (number | Entry)[],
    number = day,
    split?: number,
  ): string =>
    WRITERS[format]({
      day,
      number,
      opening,
      split,
      entries: entries.map((each) => (typeof each === 'number' ? [each, day] : each)),
    });
const mt940 = short('mt940');
const camt053 = short('camt053');
const report = short('camt052');
const notification = short('camt054');
const bai2 = short('bai2');

/** Returns a table of day 1, whose rows are `id amount`. The id `_` is empty. */
const csv = (...rows: string[]): string =>
  [
    'id,account,currency,value_date,amount',
    ...rows.map((row) => row.replace('_', '').replace(' ', `,X,EUR,${dateOf(1)},`)),
  ].join('\n');

/** A file of additions or a full export, with the words of its refusal or of its request for confirmation. */
interface Step {
  readonly text: string;
  readonly kind?: 'full' | 'additions';
  readonly confirm?: string;
  readonly refuse?: string;
}
const full = (text: string): Step => ({ text, kind: 'full' });
const confirmed = (confirm: string, text: string): Step => ({ text, confirm });
const refused = (refuse: string, text: string): Step => ({ text, refuse });
const replacing = (text: string): Step => confirmed('replaces', text);
const cancelling = (text: string): Step => ({ ...full(text), confirm: 'would cancel booked entries' });
const afterGap = (text: string): Step => confirmed('or the gap becomes a break', text);

type Case = [name: string, steps: (string | Step)[], amounts: number[], gaps?: number[]];

async function bookAfter(steps: Case[1]): Promise<FedBook> {
  const fed = new FedBook();
  for (const step of steps) {
    const {
      text,
      kind = 'additions',
      confirm,
      refuse,
    }: Step = typeof step === 'string' ? { text: step } : step;
    const take = await fed.read(text, { kind });
    const before = fed.contents;
    const refusal = take(refuse !== undefined);
    const words = confirm ?? refuse;
    expect(refusal?.message).toEqual(words && expect.stringContaining(words));
    if (words) expect(fed.contents).toEqual(before);
    if (confirm) expect(take(true)).toBeFalsy();
  }
  return fed;
}

async function check(...[, steps, amounts, gaps = []]: Case): Promise<void> {
  const { book, entries } = await bookAfter(steps);
  expect(entries.map(([amount]) => amount)).toEqual(amounts);
  expect(book.gaps().map(({ amount }) => Number(amount) / 1000)).toEqual(gaps);
  expect(book.checks().filter(({ unexplained }) => unexplained)).toEqual([]);
}

const FIRST = mt940(1, 100, [1, 2]);
const SECOND = mt940(2, 103, [4]);
const THIRD = mt940(3, 107, [8]);
const swept = (day: number, number = day): string => mt940(day, 0, [5, -5], number);

// biome-ignore format: one case on each line
describe('a chain of statements', () => {
  it.each<Case>([
    ['takes a double debit on the next statement of the day', [mt940(1, 9, [-2]), mt940(1, 7, [-2], 2)], [-2, -2]],
    ['asks about it if the number is the same', [mt940(1, 9, [-2]), confirmed('would count twice', mt940(1, 7, [-2]))], [-2, -2]],
    ['takes a balance that comes back within a day', [mt940(1, 0, [5], 1), mt940(1, 5, [-5], 2), mt940(1, 0, [3], 3)], [5, -5, 3]],
    ['takes equal days of a swept account', [swept(1, 0), swept(2, 0), swept(1, 0)], [5, -5, 5, -5]],
    ['takes an entry that is booked back', [FIRST, mt940(2, 103, [[1, 1], -4]), mt940(3, 100, [[7, 1]])], [1, 2, 1, -4, 7]],
    ['takes a statement before the first, if it joins', [SECOND, FIRST, THIRD], [4, 1, 2, 8]],
    ['sorts a file', [THIRD + FIRST + SECOND], [1, 2, 4, 8]],
    ['skips a repeat in any format and under any number', [FIRST, SECOND, camt053(1, 100, [2, 1], 9), bai2(1, 100, [1, 2]), THIRD], [1, 2, 4, 8]],
    ['skips an earlier statement of the day', [FIRST + mt940(1, 103, [4], 2), FIRST], [1, 2, 4]],
    ['asks before a swept day counts twice', [swept(1), confirmed('would count twice', swept(1, 2))], [5, -5, 5, -5]],
    ['extends cumulative reports', [report(1, 0, [5]), report(1, 0, [5, 5]), report(1, 0, [5]), camt053(1, 0, [5, 5, 7]), report(1, 0, [5, 5])], [5, 5, 7]],
    ['joins reports that continue each other', [report(1, 9, [-2]), report(1, 7, [-2]), camt053(1, 9, [-2, -2]), report(1, 7, [-2])], [-2, -2]],
    ['lets a statement begin before the first report', [report(1, 101, [2]), FIRST], [2, 1]],
    ['lets one statement stand for several of a day', [mt940(1, 0, [5], 1), mt940(1, 5, [7], 2), mt940(1, 0, [5, 7, 9], 3)], [5, 7, 9]],
    ['lets one statement stand for several days', [swept(1), swept(2), mt940(3, 0, [[5, 1], [-5, 1], [5, 2], [-5, 2], 7], 1)], [5, -5, 5, -5, 7]],
    ['refuses a day within a longer statement', [mt940(2, 100, [[1, 1], [2, 1], 4]), refused('overlaps', FIRST), refused('overlaps', SECOND)], [1, 2, 4]],
    ['refuses periods that overlap in part', [mt940(2, 0, [[1, 1], 2]), refused('leave it out', mt940(3, 1, [[2, 2], 4]))], [1, 2]],
    ['refuses a report that contradicts the statement of its day', [FIRST, refused('overlaps', report(1, 90, []))], [1, 2]],
    ['keeps the entries that a correction does not touch', [FIRST, replacing(mt940(1, 100, [7, 2]))], [2, 7]],
    ['lets a correction remove all entries', [FIRST, replacing(mt940(1, 100, []))], []],
    ['lets a correction remove a booking day', [mt940(2, 9, [[1, 1], 2]), replacing(mt940(2, 9, [2]))], [2]],
    ['lets a correction change all pages', [mt940(1, 0, [1, 2], 1, 1), replacing(mt940(1, 0, [3, 4], 1, 1))], [3, 4]],
    ['asks before a replaced version comes back', [FIRST, replacing(mt940(1, 100, [1])), replacing(FIRST)], [1, 2]],
    ['asks before a reported entry is dropped', [report(1, 100, [1, 9]), replacing(FIRST)], [1, 2]],
    ['asks before a late report adds to the statement of its day', [FIRST, replacing(report(1, 100, [1, 2, 9]))], [1, 2, 9]],
    ['asks about a correction within a file', [replacing(FIRST + mt940(1, 100, [1, 3]))], [1, 3]],
    ['has a gap after a correction', [FIRST, SECOND, replacing(mt940(1, 100, [1]))], [1, 4], [2]],
    ['closes that gap with the statement that is issued again', [mt940(1, 0, [1], 1), mt940(2, 1, [4], 1), afterGap(mt940(1, 0, [1, 4], 1)), replacing(mt940(2, 5, [4], 1))], [1, 4, 4]],
    ['has a gap between reports', [report(1, 50_000, [100]), afterGap(report(3, 43_100, [50]))], [100, 50], [-7000]],
    ['has a gap between a statement and a report', [FIRST, afterGap(report(3, 107, []))], [1, 2], [4]],
    ['has a gap between BAI2 files', [bai2(1, 100, [1]), afterGap(bai2(3, 107, [8]))], [1, 8], [6]],
    ['has a gap in its first file, without a question', [FIRST + THIRD], [1, 2, 8], [4]],
    ['asks about a jump in the numbers of a swept account', [swept(1), report(2, 0, []), confirmed('the number of', swept(3)), swept(4)], [5, -5, 5, -5, 5, -5]],
    ['asks about numbers that jump with the format', [FIRST, confirmed('the number of', camt053(3, 103, [4], 70))], [1, 2, 4]],
    ['ends a gap as its statements arrive', [FIRST, afterGap(mt940(4, 115, [16])), THIRD, SECOND], [1, 2, 16, 8, 4]],
    ['ends a gap with a full export', [FIRST, afterGap(THIRD), full(FIRST + SECOND + THIRD), SECOND], [1, 2, 8, 4]],
    ['asks about a gap in full exports once', [FIRST, { ...afterGap(FIRST + THIRD), kind: 'full' }, full(FIRST + THIRD + mt940(4, 115, []))], [1, 2, 8], [4]],
    ['lets a statement that a full export has cancelled come back', [FIRST, SECOND, cancelling(FIRST), SECOND], [1, 2, 4]],
    ['gets a new opening balance from a full export', [mt940(1, 900, [9]), cancelling(FIRST), SECOND], [1, 2, 4]],
  ])('%s', check);
});

// biome-ignore format: one case on each line
describe('a book with state', () => {
  it.each<Case>([
    ['skips a notification', [FIRST, notification(2, 103, [9000]), confirmed('never booked', SECOND)], [1, 2, 4]],
    ['skips BAI2 without balances', [short('intradayBai2')(1, 0, [9000]), confirmed('never booked', FIRST)], [1, 2]],
    ['skips a report without balances', [FIRST, report(2, 103, [9000]).replace(/<Bal>.*<\/Bal>/, '')], [1, 2]],
    ['asks about an id with another amount', [csv('a -7000'), confirmed('with other values', csv('a 5'))], [5]],
    ['asks about an id with another sign', [csv('a -7', 'b 1'), confirmed('line 3 has the id', csv('b 1', 'a 7'))], [7, 1]],
    ['amends an amount in a full export', [csv('a -7000'), full(csv('a 5'))], [5]],
    ['refuses downloads without ids', [csv('_ 1', '_ 2'), refused('give each row an id', csv('_ 2', '_ 3')), csv('_ 1', '_ 2')], [1, 2]],
    ['refuses ids after rows without', [full(csv('_ 1')), refused('one kind of source', csv('a 1'))], [1]],
    ['refuses one row without an id', [csv('a 1'), refused('rows without ids', csv('_ 1', 'b 2'))], [1]],
    ['refuses a statement after a table', [csv('_ 1', '_ 2'), refused('read all rows once as a full export', camt053(1, 100, [1, 2]))], [1, 2]],
    ['refuses a table after a statement', [FIRST, refused('was read from bank statements', csv('a 1'))], [1, 2]],
    ['keeps equal rows when a full export changes the source', [csv('_ 2', '_ 1'), full(FIRST), SECOND], [2, 1, 4]],
    ['forgets the statements when a table takes over', [FIRST, afterGap(THIRD), cancelling(csv('a 1')), csv('b 2')], [1, 2]],
  ])('%s', check);
});

describe('the only export of a book', () => {
  it.each([
    ['may be a notification, which is not checked', notification(1, 0, [5]), 1, null, 0],
    ['may have a gap without confirmation', FIRST + THIRD, 3, 0n, 1],
    ['counts cumulative reports once', report(1, 0, [5]) + report(1, 0, [5, 7]), 2, 0n, 0],
  ])('%s', async (_, text, ...expected) => {
    const fed = new FedBook();
    expect((await fed.read(text, { kind: 'full' }, {}, true))()).toBeFalsy();
    expect([fed.entries.length, fed.book.checks()[0]!.unexplained, fed.book.gaps().length]).toEqual(expected);
  });
});

describe('a dialect', () => {
  it('joins an account that two formats name differently into one chain', async () => {
    const fed = await bookAfter([camt053(1, 100, [1, 2])]);
    (await fed.read(FIRST.replace(':25:X', ':25:x'), {}, { normalise: { account: ['upper'] } }))();
    expect(fed.entries).toHaveLength(2);
  });

  it.each([
    ['amount != 2', [null]],
    ['amount != 3', [0n]],
    ['account = Y', []],
  ])('with the condition %s leaves the checks %o', async (where, expected) => {
    const fed = new FedBook();
    (await fed.read(FIRST, {}, { where: [where] }))();
    expect(fed.book.checks().map(({ unexplained }) => unexplained)).toEqual(expected);
  });
});
