// An operator's corrections, from the files of both parties to their matches and verdict.

import { describe, expect, it } from 'vitest';
import type { BookExport } from '../../../src/matching/core/book/types.js';
import { checkedAccounts, judgeBook } from '../../../src/matching/core/book/verdict.js';
import { runLocalPeriod } from '../../../src/matching/core/local-period.js';
import { FedBook } from './statement-files.js';

const FULL = { kind: 'full' } as const;
const HEADER = 'id,account,currency,value_date,amount,owner_reference,information';

/** Each writer returns a file with a payment of 100 for each text. */
const statement = (...texts: string[]): string =>
  `:20:S\n:25:X\n:28C:2/1\n:60F:C260302EUR0,\n${texts.map((text) => `:61:2603020302C100,NTRFNONREF\n:86:${text}\n`).join('')}:62F:C260302EUR${100 * texts.length},\n-\n`;
const table = (...texts: string[]): string =>
  [HEADER, ...texts.map((text) => `,X,EUR,2026-03-02,100,,${text}`)].join('\n');
const tableWithIds = (...texts: string[]): string =>
  [HEADER, ...texts.map((text, at) => `p${at},X,EUR,2026-03-02,100,,${text}`)].join('\n');
const invoices = (...names: string[]): string =>
  [HEADER, ...names.map((name) => `${name},X,EUR,2026-03-02,-100,${name},`)].join('\n');

/** A bank and its customer's ledger. */
class Parties {
  readonly bank = new FedBook('a', 'b');
  readonly ledger = new FedBook('b', 'a');
  readonly books = [this.bank.book, this.ledger.book];

  /** Takes in a file with confirmation, runs a period, and returns the number of amended and cancelled rows. */
  async read(party: 'bank' | 'ledger', text: string, source: Partial<BookExport> = FULL) {
    expect((await this[party].read(text, source))(true)).toBeFalsy();
    runLocalPeriod(this.books, 0);
    return this[party].book.changes().length;
  }

  get verdict(): string {
    const members = ['a', 'b'];
    const accounts = this.books.flatMap((book) => checkedAccounts(book, members));
    return judgeBook(this.ledger.book, { members, confirmed: members, accounts }).verdict;
  }

  get openInvoices(): string[] {
    return [...this.ledger.book.pairWith('a').open.values()].map(({ id }) => id);
  }
}

describe.each([
  ['a statement', statement, 'additions'],
  ['a full export of statements', statement, 'full'],
  ['a table without ids', table, 'full'],
] as const)('payments that differ only in their text, in %s', (_, write, kind) => {
  it.each([
    ['lose the first', ['INV-1002'], 1, ['INV-1001']],
    ['lose the last', ['INV-1001'], 1, ['INV-1002']],
    ['change their order', ['INV-1002', 'INV-1001'], 0, []],
    ['are worded anew', ['paid inv 1001', 'paid inv 1002'], 0, []],
    ['name another invoice', ['INV-2077', 'INV-1001'], 1, ['INV-1002']],
    ['name no invoice any more', ['INV-1001', 'rent'], 1, ['INV-1002']],
  ])('%s', async (_, texts, changes, open) => {
    const parties = new Parties();
    await parties.read('ledger', invoices('INV-1001', 'INV-1002'));
    await parties.read('bank', write('INV-1001', 'INV-1002'), { kind });
    expect(parties.verdict).toBe('reconciled');
    const changed = await parties.read('bank', write(...texts), { kind });
    expect([changed, parties.openInvoices]).toEqual([changes, open]);
    expect(parties.verdict).toBe(open.length > 0 ? 'has-breaks' : 'reconciled');
  });
});

it('moves a row with an id to the invoice that its corrected text names', async () => {
  const parties = new Parties();
  await parties.read('ledger', invoices('INV-1001', 'INV-1002'));
  await parties.read('bank', tableWithIds('INV-1001'));
  await parties.read('bank', tableWithIds('INV-1002'), { kind: 'additions' });
  expect(parties.openInvoices).toEqual(['INV-1001']);
});

it('searches the latest text of a row whose match has ended', async () => {
  const parties = new Parties();
  await parties.read('ledger', invoices('INV-1001'));
  await parties.read('bank', tableWithIds('INV-1001'));
  await parties.read('bank', tableWithIds('INV-1001 or 2026/0417'));
  await parties.read('ledger', invoices('2026/0417'));
  expect(parties.verdict).toBe('reconciled');
});

it('forgets an account that was read by mistake, after a full export without it', async () => {
  const parties = new Parties();
  await parties.read('ledger', invoices('INV-1001'));
  await parties.read('bank', statement('INV-1001').replace(':25:X', ':25:Y'));
  await parties.read('bank', statement('INV-1001'));
  expect(parties.verdict).toBe('reconciled');
});

it('derives the opening balance anew at a restart, since the first closing balance may be wrong', async () => {
  const closing = (units: number) => ({
    ...FULL,
    balances: [{ account: 'X', currency: 'EUR', amount: BigInt(units) * 1000n }],
  });
  const parties = new Parties();
  const both = invoices('INV-1001', 'INV-1002');
  await parties.read('bank', statement('INV-1001', 'INV-1002'));
  await parties.read('ledger', invoices('INV-1001'), closing(-110));
  await parties.read('ledger', both, closing(-200));
  expect(parties.verdict).toBe('does-not-balance');
  parties.bank.book.approve([{ type: 'restart', id: 'r', counterparty: 'b' }], 0);
  parties.ledger.book.approve([{ type: 'restart', id: 'r', counterparty: 'a' }], 0);
  await parties.read('bank', statement('INV-1001', 'INV-1002'));
  await parties.read('ledger', both, closing(-200));
  expect(parties.verdict).toBe('reconciled');
});
