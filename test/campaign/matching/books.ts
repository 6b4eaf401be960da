/**
 * The histories of the matching campaign. Every reference, amount, id and memo is random, so that a leak can be found, and
 * every amount is even, so that one which an adversary has raised can.
 */
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Book } from '../../../src/matching/core/book/book.js';
import type { Approval, BookExport } from '../../../src/matching/core/book/types.js';
import { actionRows } from '../../../src/matching/core/rows.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import type { Random } from '../../../src/protocol/local/random.js';

/** The index of each field. */
export const FIELD = {
  id: 0,
  counterparty: 1,
  memo: 2,
  reference: 3,
  currency: 4,
  date: 5,
  amount: 6,
} as const;

/** The schema of all books. */
export const CAMPAIGN_SCHEMA: Schema = parseSchema({
  name: 'campaign',
  version: 1,
  fields: {
    id: { type: 'string' },
    counterparty: { type: 'string' },
    memo: { type: 'string' },
    reference: { type: 'string' },
    currency: { type: 'string' },
    date: { type: 'date' },
    amount: { type: 'integer' },
  },
  matching: {
    id: 'id',
    counterparty: 'counterparty',
    reference: 'reference',
    referenceIn: 'memo',
    amount: 'amount',
    currency: 'currency',
    date: 'date',
    mirror: { amount: 'negate' },
    passes: [{ key: ['reference'], tolerance: { amount: { absolute: '5' }, date: { days: 1 } } }],
    // No run lasts so long, so only a false day can make a match old.
    withdrawals: { maxAgeDays: 32 },
  },
});

export const amountOf = ({ values }: Pick<BookRow, 'values'>): bigint => values[FIELD.amount] as bigint;

/** One bank's own systems and people. */
export class BackOffice {
  /** The live rows by id. */
  readonly ledger = new Map<string, BookRow>();
  /** The ledger as of the last reading, which is what the book must hold. */
  exported: ReadonlyMap<string, BookRow> = new Map();
  readonly #exports: BookExport[] = [];

  constructor(
    readonly book: Book,
    private readonly kind: BookExport['kind'],
    private readonly random: Random,
  ) {}

  /** Imports the day's export, and now and then a file for the second time. */
  read(day: number): void {
    const { book, kind, ledger, exported, random } = this;
    const changed = [...ledger.values()].filter((row) => kind === 'full' || exported.get(row.id) !== row);
    const cancelled = [...exported.values()].filter(({ id }) => kind === 'additions' && !ledger.has(id));
    const rows = random.shuffle([...changed, ...cancelled.map((row) => ({ ...row, isCancelled: true }))]);
    const source = { kind, rows, digest: `${this.#exports.length}`, day, isConfirmed: true };
    this.#exports.push(source);
    book.import(source);
    if (random.chance(0.2)) book.import(kind === 'full' ? source : random.pick(this.#exports));
    this.exported = new Map(ledger);
  }

  /** Lets people match, unmatch, write off and reopen rows. */
  decide(day: number): void {
    const { book, random } = this;
    const some = <T>(chance: number, items: readonly T[]): T[] =>
      items.length > 0 && random.chance(chance) ? [random.pick(items)] : [];
    for (const pair of book.pairs) {
      const head = () => ({ id: toHex(random.bytes(4)), counterparty: pair.counterparty });
      const disputed = pair.breaks(true).filter(({ kind }) => kind === 'with-differences');
      const approvals: Approval[] = [
        ...some(0.6, [...disputed, ...pair.proposals()]).map((each) => ({
          ...head(),
          type: 'match' as const,
          rows: actionRows(book.rules, pair.side, each),
        })),
        ...some(0.05, [...pair.matches.values()]).map(({ period, leaf }) => ({
          ...head(),
          type: 'unmatch' as const,
          period,
          leaf,
        })),
        ...some(0.1, [...pair.open.values()]).map((row) => ({
          ...head(),
          type: 'write-off' as const,
          ours: [row],
        })),
        ...some(0.03, [...pair.clearings.values()]).map(({ id }) => ({
          ...head(),
          type: 'reopen' as const,
          clearing: id,
        })),
      ];
      book.approve([...approvals, ...approvals], day);
    }
  }
}

/** The business between the banks. */
export class History {
  /** Every version of every row, with its bank and its counterparty. */
  readonly versions: { readonly banks: readonly [number, number]; readonly row: BookRow }[] = [];
  readonly #late: (() => void)[] = [];

  constructor(
    private readonly offices: readonly BackOffice[],
    private readonly random: Random,
  ) {}

  /** Books one day's payments and corrections. On the first day, one pair has enough to be compressed. */
  advance(day: number): void {
    const { offices, random } = this;
    for (const book of this.#late.splice(0)) book();
    for (let i = 0; day === 1 && i < 40; i++) this.pay(0, 1, random.chance(0.1));
    for (let i = 0; i < offices.length; i++) {
      const [payer, payee] = random.shuffle([...offices.keys()]);
      this.pay(payer!, payee!, random.chance(0.5));
      if (random.chance(0.5)) this.#correct();
    }
  }

  /** Books a payment, and returns the id of the payer's row. */
  pay(payer: number, payee: number, hasError: boolean): string {
    const { random } = this;
    const terms = [this.#word(), random.pick(['EUR', 'USD'])];
    const amount = 2n ** 46n + BigInt(random.int(2 ** 22)) * 2n ** 23n + 2n * BigInt(random.int(2 ** 22));
    const error = hasError ? random.pick(['late', 'amount', 'date', 'disputed', 'missing', 'twice']) : null;
    const excess = error === 'amount' ? 4n : error === 'disputed' ? 100n : 0n;
    const receive = () =>
      this.#book([payee, payer], this.#word(), [
        ...terms,
        20_000n + BigInt(error === 'date'),
        amount + excess,
      ]);
    if (error === 'late') this.#late.push(receive);
    else if (error !== 'missing') receive();
    if (error === 'twice') receive();
    return this.#book([payer, payee], this.#word(), [...terms, 20_000n, -amount]);
  }

  /** Changes a row, mostly a recent one. Going back to an earlier version also revives a cancelled row. */
  #correct(): void {
    const { random, offices, versions } = this;
    const { banks, row } = random.pick(versions.slice(random.pick([0, -20])));
    const terms = row.values.slice(FIELD.reference, FIELD.amount);
    const kind = random.pick(['amend', 'amend', 'cancel', 'reverse', 'go back', 'redirect']);
    const other = (banks[0] + 1 + random.int(offices.length - 1)) % offices.length;
    if (kind === 'cancel') offices[banks[0]]!.ledger.delete(row.id);
    else if (kind === 'reverse') this.#book(banks, this.#word(), [...terms, -amountOf(row)]);
    else if (kind === 'redirect')
      this.#book([banks[0], other], row.id, [
        ...terms.with(0, this.#word()),
        amountOf(row) + 2n ** 20n * BigInt(versions.length),
      ]);
    else
      this.#book(banks, row.id, [
        ...terms,
        amountOf(row) + (kind === 'amend' ? random.pick([2n, 100n, -100n]) : 0n),
      ]);
  }

  #book(banks: readonly [number, number], id: string, shared: BookRow['values']): string {
    const counterparty = this.offices[banks[1]]!.book.bank;
    const row = { id, counterparty, values: [id, counterparty, this.#word(), ...shared] };
    this.offices[banks[0]]!.ledger.set(id, row);
    this.versions.push({ banks, row });
    return id;
  }

  #word(): string {
    return toHex(this.random.bytes(7));
  }
}
