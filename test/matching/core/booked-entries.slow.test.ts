// The rule behind "reconciled": every booked entry of every file that was not refused is matched, or is covered by a
// confirmed decision or a stated reversal. The tests go from the texts of files to the verdicts of both parties.

import { describe, expect, it } from 'vitest';
import { checkedAccounts, judgeBook } from '../../../src/matching/core/book/verdict.js';
import { runLocalPeriod } from '../../../src/matching/core/local-period.js';
import { Random } from '../../../src/protocol/local/random.js';
import { dateOf, type Entry, FedBook, sumOf, WRITERS } from './statement-files.js';

const SEEDS = Number(process.env.CONCORDAT_SEEDS ?? 50);
const members = ['bank', 'ledger'];
type Kind = 'full' | 'additions';

/** Writes entries as a table. A ledger has the opposite signs. */
const table = (entries: readonly Entry[], sign = 1): string =>
  [
    'account,currency,value_date,amount,owner_reference',
    ...entries.map(([amount, day, more]) => `X,EUR,${dateOf(day)},${sign * amount},${more?.reference ?? ''}`),
  ].join('\n');

/** Writes a table whose ids are the places of its rows. */
const numbered = (entries: readonly Entry[]): string =>
  table(entries)
    .split('\n')
    .map((line, at) => `${at || 'id'},${line}`)
    .join('\n');

class Account {
  readonly bank = new FedBook('bank', 'ledger');
  readonly ledger = new FedBook('ledger', 'bank');

  /** Matches the bank's book against a full ledger, and returns both parties' verdicts. */
  async verdicts(rows: readonly Entry[]): Promise<string[]> {
    expect((await this.ledger.read(table(rows, -1), { kind: 'full' }))(true)).toBeFalsy();
    const books = [this.bank.book, this.ledger.book];
    runLocalPeriod(books, 0);
    const accounts = books.flatMap((book) => checkedAccounts(book, members));
    return books.map((book) => judgeBook(book, { members, confirmed: members, accounts }).verdict);
  }
}

type Case = [name: string, files: string[], ledger: Entry[], outcome: string, kind?: Kind];

/** Expects the verdict after some files of the bank, or the words with which the last is refused. */
async function check(...[, files, rows, outcome, kind = 'additions']: Case): Promise<void> {
  const account = new Account();
  let refusal: string | undefined;
  for (const text of files) {
    expect(refusal).toBeUndefined();
    refusal = (await account.bank.read(text, { kind }))()?.message;
  }
  if (refusal) expect(refusal).toContain(outcome);
  else expect(await account.verdicts(rows)).toEqual([outcome, outcome]);
}

const writer =
  (format: keyof typeof WRITERS) =>
  (day: number, opening: number, entries: Entry[], number = day): string =>
    WRITERS[format]({ day, opening, entries, number });
const mt940 = writer('mt940');
const camt053 = writer('camt053');
const notification = writer('camt054');
const withoutBalances = (text: string): string => text.replace(/<Bal>.*<\/Bal>/, '');

const paid = (amount: number, day: number): Entry => [amount, day, { reference: `PAY${amount}` }];
const opposite = (reference: string, isReversal = false, amount = 9000, day = 1): Entry[] => [
  [-amount, day, { reference }],
  [amount, day, { reference, isReversal }],
];
const TEN = paid(10, 1);
const DEBIT = paid(-9000, 2);
const FIRST = camt053(1, 0, [TEN]);
const INVOICE: Entry = [50, 1, { reference: 'INV-2077' }];
const withText = (text: string): string[] => [mt940(1, 0, [[50, 1, { text }]])];

// biome-ignore format: one case on each line
describe('the verdict', () => {
  it.each<Case>([
    ['are breaks under EREF', [mt940(1, 0, [TEN, ...opposite('EREF')])], [TEN], 'has-breaks'],
    ['are breaks under any reference in a statement', [camt053(1, 0, [TEN, ...opposite('SEPA-1')])], [TEN], 'has-breaks'],
    ['are breaks under NOTPROVIDED in a table', [table([TEN, ...opposite('NOTPROVIDED')])], [TEN], 'has-breaks', 'full'],
    ['offset if MT940 states the reversal', [mt940(1, 0, [TEN, ...opposite('R-1', true)])], [TEN], 'reconciled'],
    ['offset if camt states the reversal', [camt053(1, 0, [TEN, ...opposite('R-1', true)])], [TEN], 'reconciled'],
  ])('opposite entries %s', check);

  it.each<Case>([
    ['join on the next day', [mt940(1, 0, [TEN], 35001), mt940(2, 10, [DEBIT], 35101)], [TEN, DEBIT], 'reconciled'],
    ['join over a weekend', [camt053(4, 0, [TEN], 353), camt053(7, 10, [], 356)], [TEN], 'reconciled'],
    ['join within one file', [mt940(1, 0, [TEN], 35001) + mt940(2, 10, [], 35101)], [TEN], 'reconciled'],
    ['need confirmation if a weekday is missing', [mt940(1, 0, [TEN], 35001), mt940(3, 10, [], 35201)], [], 'none is missing'],
    ['join after a second run', [mt940(1, 0, [TEN], 35002), mt940(2, 10, [], 35101)], [TEN], 'reconciled'],
    ['need confirmation if a first run is missing', [mt940(1, 0, [TEN], 35001), mt940(2, 10, [], 35102)], [], 'none is missing'],
    ['do not excuse a missing serial number', [mt940(1, 0, [TEN], 5), mt940(2, 10, [], 7)], [], 'none is missing'],
    ['do not excuse a missing Saturday', [mt940(4, 0, [TEN], 5), mt940(7, 10, [], 7)], [], 'none is missing'],
  ])('statements that are numbered by day %s', check);

  it.each<Case>([
    ['is not checked in a report', [FIRST, withoutBalances(writer('camt052')(2, 10, [DEBIT]))], [TEN], 'not-checked'],
    ['stays unchecked when an old statement comes again', [FIRST, notification(2, 10, [DEBIT]), FIRST], [TEN], 'not-checked'],
    ['is not checked if it doubles a known one', [FIRST, notification(1, 0, [TEN, TEN])], [TEN], 'not-checked'],
    ['is dropped only after confirmation', [FIRST, notification(2, 10, [DEBIT]), camt053(2, 10, [])], [], 'never booked'],
    ['is matched once its statement comes', [FIRST, notification(2, 10, [DEBIT]), mt940(2, 10, [DEBIT])], [TEN, DEBIT], 'reconciled'],
    ['needs confirmation if it equals a known one', [FIRST, notification(2, 10, [TEN])], [TEN], 'count as known ones'],
  ])('an entry without balances %s', check);

  it.each<Case>([
    ['is the next month’s statement', [mt940(2, 0, [TEN, DEBIT]), mt940(30, -8990, [paid(20, 30)], 3)], [], 'cancel booked entries', 'full'],
    ['lacks the last statement', [mt940(1, 0, [TEN]) + mt940(2, 10, [DEBIT]), FIRST], [], 'cancel booked entries', 'full'],
    ['is the next month’s table', [table([TEN, DEBIT]), table([paid(20, 30)])], [], 'cancel booked entries', 'full'],
    ['overlaps the last table, but lacks an open row', [table([DEBIT, TEN]), table([TEN])], [TEN], 'cancel booked entries', 'full'],
    ['gives an open row’s id to another payment', [numbered([DEBIT]), numbered([TEN])], [TEN], 'id of a known row', 'full'],
    ['gives that id to a payment of the same amount', [numbered([TEN]), numbered([paid(10, 30)])], [], 'id of a known row', 'full'],
  ])('a full export needs confirmation if it %s', check);

  it.each<Case>([
    ['does not end at ?21', withText('166?00GUTSCHRIFT?20SVWZ+IHRE RECHNUNG INV-2077?211 DANKE'), [INVOICE], 'has-breaks'],
    ['goes on in ?60', withText('166?29INV-2077?30BANK?32NAME?601'), [INVOICE], 'has-breaks'],
    ['does not end at another separator', withText('020~20INV-2077~211'), [INVOICE], 'has-breaks'],
    ['is found across subfields', withText('166?20INV-20?2177?3012345678'), [INVOICE], 'reconciled'],
  ])('a reference in field 86 %s', check);
});

it('asks only once about a late notification that is read again and again', async () => {
  const bank = new FedBook();
  const notify = await bank.read(notification(1, 0, [TEN]));
  expect(notify()).toBeFalsy();
  expect((await bank.read(FIRST))()).toBeFalsy();
  // The notification of a second, equal payment can have the same digest as the first.
  expect(notify()?.message).toContain('count as known ones');
  expect(notify(true)).toBeFalsy();
  expect(notify()).toBeFalsy();
});

it.each(['full', 'additions'] as const)(
  'asks before an open row gets another counterparty (%s)',
  async (kind) => {
    const bank = new FedBook();
    (await bank.read(numbered([TEN]), { kind }))();
    const rows = bank.book.pairWith('b').openRows.map((row) => ({ ...row, counterparty: 'c' }));
    expect(() => bank.book.import({ kind, rows, digest: 'next', day: 1 })).toThrow('id of a known row');
  },
);

it('lets a full table drop a matched row, or an open one that it shows and `where` excludes', async () => {
  const account = new Account();
  const take = async (entries: Entry[], where: string[] = []) =>
    (await account.bank.read(numbered(entries), { kind: 'full' }, { where }))()?.code;
  await take([TEN, DEBIT, INVOICE]);
  await account.verdicts([TEN, INVOICE]);
  const where = ['owner_reference != PAY-9000'];
  expect(await take([TEN], where)).toBe('EXPORT_UNCONFIRMED');
  expect(await take([TEN, DEBIT], where)).toBeUndefined();
});

it('asks before a full export drops even a matched entry of a statement', async () => {
  const account = new Account();
  for (const text of [FIRST, mt940(2, 10, [DEBIT])]) (await account.bank.read(text))();
  await account.verdicts([TEN, DEBIT]);
  expect((await account.bank.read(FIRST, { kind: 'full' }))()?.code).toBe('EXPORT_UNCONFIRMED');
});

it('is reconciled only if every booked entry of every accepted file is accounted for', async () => {
  const counts = { reconciled: 0, other: 0, refused: 0, confirmed: 0 };
  const violations: string[] = [];
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = new Random(seed);
    const account = new Account();
    /** The ledger's row for an entry. It is the entry itself only if both are the same payment. */
    const rowFor = new Map<Entry, Entry>();
    const reversed = new Set<Entry>();
    /** The entries of all accepted files, less those that a confirmed full export has dropped. */
    const owed = new Set<Entry>();
    /** The entries for which the ledger exports its rows. It follows the bank's files, so that it hides their losses. */
    const exported = new Set<Entry>();
    const issued: { text: string; entries: Entry[]; hasBalances: boolean }[] = [];
    let amount = 1000;
    let opening = 0;

    const draw = (day: number): Entry[] => {
      amount += 100;
      const kind = random.int(16);
      if (kind === 0) return [paid(-amount, day)];
      if (kind === 1) return opposite(random.pick(['EREF', 'NOTPROVIDED', 'SEPA-1']), false, amount, day);
      if (kind < 4) {
        const pair = opposite(`R-${amount}`, true, amount, day);
        for (const entry of pair) reversed.add(entry);
        return pair;
      }
      const payment = paid(amount, day);
      const entry: Entry = kind === 4 ? [amount, day, { text: `166?20PAY${amount}?211` }] : payment;
      rowFor.set(entry, payment);
      return [entry];
    };

    const deliver = async ({ text, entries, hasBalances }: (typeof issued)[number]): Promise<void> => {
      const isFull = hasBalances && random.chance(0.2);
      const take = await account.bank.read(text, { kind: isFull ? 'full' : 'additions' });
      if (take()) {
        const isConfirmed = isFull && random.chance(0.5) && !take(true);
        counts[isConfirmed ? 'confirmed' : 'refused']++;
        if (!isConfirmed) return;
        owed.clear();
      }
      if (isFull) exported.clear();
      for (const entry of entries) owed.add(entry);
      for (const entry of hasBalances ? entries : []) exported.add(entry);
      const rows = [...exported].filter((entry) => rowFor.has(entry)).map((entry) => rowFor.get(entry)!);
      const isReconciled = (await account.verdicts(rows)).includes('reconciled');
      counts[isReconciled ? 'reconciled' : 'other']++;
      const lost = [...owed].filter((entry) => !rows.includes(entry) && !reversed.has(entry));
      if (isReconciled && lost.length > 0) violations.push(`seed ${seed}: ${JSON.stringify(lost)}`);
    };

    for (let day = 0; day < 5; day++) {
      const entries = Array.from({ length: 1 + random.int(2) }, () => draw(day)).flat();
      const number = seed % 2 === 0 ? day + 1 : 34901 + 100 * day;
      for (const format of ['camt054', 'camt052', random.pick(['mt940', 'camt053'] as const)] as const) {
        const isFinal = format === 'mt940' || format === 'camt053';
        const part = isFinal ? entries : entries.slice(0, 1 + random.int(entries.length));
        const text = WRITERS[format]({ day, number, opening, entries: part });
        issued.push({ text, entries: part, hasBalances: format !== 'camt054' });
        if (random.chance(isFinal ? 0.9 : 0.2)) await deliver(issued.at(-1)!);
      }
      if (random.chance(0.3)) await deliver(random.pick(issued));
      opening += sumOf(entries);
    }
  }
  expect(violations).toEqual([]);
  for (const count of Object.values(counts)) expect(count).toBeGreaterThan(SEEDS / 4);
});

it('is reconciled only if every payment of every accepted table is matched, however the tables number their rows', async () => {
  const counts = { reconciled: 0, refused: 0 };
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = new Random(seed);
    const account = new Account();
    const write = random.pick([table, numbered]);
    /** The payments that the ledger never books. */
    const unbooked = new Set<Entry>();
    let accepted: Entry[] = [];
    let hasUnbooked = false;
    for (let day = 0; day < 4; day++) {
      // Amounts repeat, so a reused id often meets the same amount.
      const payment: Entry = [random.pick([10, 20]), day, { reference: `PAY${day}` }];
      if (random.chance(0.3)) unbooked.add(payment);
      const entries = [...accepted.filter(() => random.chance(0.6)), payment];
      if ((await account.bank.read(write(entries), { kind: random.pick(['full', 'additions']) }))()) {
        counts.refused++;
        continue;
      }
      accepted = entries;
      hasUnbooked ||= unbooked.has(payment);
      const verdicts = await account.verdicts(entries.filter((entry) => !unbooked.has(entry)));
      if (hasUnbooked) expect(verdicts, `seed ${seed}`).not.toContain('reconciled');
      if (verdicts.includes('reconciled')) counts.reconciled++;
    }
  }
  for (const count of Object.values(counts)) expect(count).toBeGreaterThan(SEEDS / 4);
});
