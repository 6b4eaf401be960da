/** The books of the matching campaign. Every reference, amount, id and memo is random, so that a leak can be found. */
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { matchingRules } from '../../../src/data/schema/matching/compile.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { parseSchema } from '../../../src/data/schema/schema-json.js';
import { type ApprovedAction, actionRows, OpenItems } from '../../../src/matching/core/open-items.js';
import type { PeriodEnd } from '../../../src/matching/core/period/types.js';
import { sideOf } from '../../../src/matching/core/rows.js';
import type { BookRow, PairInput } from '../../../src/matching/core/types.js';
import type { Bookkeeper } from '../../../src/matching/sim/matching-node.js';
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
    local: ['memo'],
    amount: 'amount',
    currency: 'currency',
    date: 'date',
    mirror: { amount: 'negate' },
    passes: [{ key: ['reference'], tolerance: { amount: { absolute: '5' }, date: { days: 1 } } }],
  },
});

/**
 * The ways in which the payee books a payment. `late` is one period later, `disputed` has an amount beyond the
 * tolerance, and `manual` is disputed until both banks match it by hand.
 */
const ERRORS = [
  'late',
  'late',
  'amount',
  'date',
  'disputed',
  'manual',
  'manual',
  'missing',
  'twice',
] as const;

/** A row, and the period whose export first has it. */
interface Entry {
  readonly bank: number;
  readonly period: number;
  readonly row: BookRow;
}

/** A payment between two banks. */
export interface Payment {
  readonly banks: readonly [payer: number, payee: number];
  readonly error: (typeof ERRORS)[number] | null;
  /** The payer's row, and then those of the payee. */
  readonly entries: readonly Entry[];
}

/** Draws a few payments for most pairs, and for one pair enough to need a sketch. */
export function drawPayments(names: readonly string[], periods: number, random: Random): Payment[] {
  const word = (): string => toHex(random.bytes(7));
  const drawPayment = (banks: Payment['banks'], period: number, error: Payment['error']): Payment => {
    const [reference, currency] = [word(), random.pick(['EUR', 'USD'])];
    const date = 20_000n + BigInt(random.int(2));
    const amount = 2n ** 44n + BigInt(random.int(2 ** 22)) * 2n ** 22n + BigInt(random.int(2 ** 22));
    const entry = (side: 0 | 1, from: number, day: bigint, signed: bigint): Entry => {
      const [id, counterparty] = [word(), names[banks[1 - side]!]!];
      const values = [id, counterparty, word(), reference, currency, day, signed];
      return { bank: banks[side], period: from, row: { id, counterparty, values } };
    };
    const excess = error === 'amount' ? 3n : error === 'disputed' || error === 'manual' ? 100n : 0n;
    const copies = error === 'missing' ? 0 : error === 'twice' ? 2 : 1;
    const ofPayee = Array.from({ length: copies }, () =>
      entry(1, period + Number(error === 'late'), date + BigInt(error === 'date'), amount + excess),
    );
    return { banks, error, entries: [entry(0, period, date, -amount), ...ofPayee] };
  };
  const pairs = [...names.keys()].flatMap((a) => [...names.keys()].slice(a + 1).map((b) => [a, b] as const));
  const busy = random.pick(pairs);
  const payments: Payment[] = [];
  for (let period = 1; period <= periods; period++)
    for (const pair of pairs) {
      const count = pair === busy ? random.pick([10, 60]) : random.int(5);
      for (let i = 0; i < count; i++) {
        const error = random.chance(count > 10 ? 0.05 : 0.4) ? random.pick(ERRORS) : null;
        payments.push(drawPayment(random.chance(0.5) ? pair : [pair[1], pair[0]], period, error));
      }
    }
  return payments;
}

/**
 * A bank that keeps the real `OpenItems`, and reads them back from their stored texts before each use. It approves
 * each `manual` payment from its first period on, and a reversal of each manual match that is in force.
 */
export class OpenItemsBookkeeper implements Bookkeeper {
  /** The bank's last input for each period. */
  readonly offers = new Map<number, ReadonlyMap<string, PairInput>>();
  #state: readonly string[] | null = null;
  readonly #segments: string[] = [];

  /** @param sitsOut the periods for which the bank has no export */
  constructor(
    private readonly schema: Schema,
    private readonly names: readonly string[],
    private readonly bank: number,
    private readonly payments: readonly Payment[],
    private readonly sitsOut: ReadonlySet<number>,
  ) {}

  /** All texts that the bank stores. */
  get stored(): string[] {
    return [...(this.#state ?? []), ...this.#segments];
  }

  offer(period: number): ReadonlyMap<string, PairInput> | null {
    if (this.sitsOut.has(period)) return null;
    const exported = this.payments
      .flatMap(({ entries }) => entries)
      .filter((entry) => entry.bank === this.bank && entry.period <= period)
      .map(({ row }) => row);
    const pairs = this.#update((items) => {
      items.add(period, exported);
      return items.offer(this.names, { manual: this.#approvals(period), writeOffs: [] });
    });
    this.offers.set(period, pairs);
    return pairs;
  }

  store({ confirmed }: PeriodEnd): void {
    this.#update((items) => {
      for (const { outcome } of confirmed) items.apply(outcome);
    });
  }

  #approvals(period: number): ApprovedAction[] {
    const rules = matchingRules(this.schema);
    return this.payments.flatMap(({ error, entries }) => {
      const ours = entries.find(({ bank }) => bank === this.bank);
      if (error !== 'manual' || !ours || ours.period > period) return [];
      const { id, counterparty } = ours.row;
      const { values } = entries.find((entry) => entry !== ours)!.row;
      const theirs = values.with(FIELD.amount, -(values[FIELD.amount] as bigint));
      const side = sideOf(this.names[this.bank]!, counterparty);
      const rows = actionRows(rules, side, { ours: [ours.row], theirs: [theirs] });
      const types = ['match', 'reversal'] as const;
      return types.map((type) => ({ id: `${type} ${id}`, counterparty, action: { type, ...rows } }));
    });
  }

  #update<T>(change: (items: OpenItems) => T): T {
    const [rules, name] = [matchingRules(this.schema), this.names[this.bank]!];
    const items = this.#state
      ? OpenItems.restore(rules, name, this.#state, (index) => this.#segments[index]!)
      : new OpenItems(rules, name);
    const result = change(items);
    const { state, segment } = items.save();
    if (segment) this.#segments[segment.index] = segment.text;
    this.#state = state;
    return result;
  }
}
