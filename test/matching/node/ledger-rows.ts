/** A small nostro schema, and rows for it. */

import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import type { Value } from '../../../src/data/schema/value.js';
import { defineSchema } from '../../../src/index.js';
import type { BookRow } from '../../../src/matching/core/types.js';

const fields = {
  id: { type: 'string' },
  counterparty: { type: 'string' },
  reference: { type: 'string' },
  amount: { type: 'decimal', scale: 2 },
  currency: { type: 'string' },
  date: { type: 'date' },
  payee: { type: 'string', sensitive: true },
  note: { type: 'string', optional: true },
} as const;

const matching = {
  counterparty: 'counterparty',
  amount: 'amount',
  currency: 'currency',
  date: 'date',
  withdrawals: { maxAgeDays: 5 },
  mirror: { amount: 'negate' },
  passes: [{ key: ['reference'], tolerance: { amount: { absolute: '1' } } }],
} as const;

export const schema = defineSchema({
  name: 'nostro',
  version: 1,
  fields,
  matching: { ...matching, id: 'id', local: ['note'] },
});
export const rules = matchingRules(schema);

/** 2026-03-02. */
export const TODAY = 20_514n;
export const PAYEE = 'Secret Payee';

/** Returns a function that makes rows which face one counterparty. Amounts are in cents. */
export const facing =
  (counterparty: string) =>
  (id: string, reference: string, cents: number, more: Record<string, Value> = {}): BookRow => {
    const row: Record<string, Value> = {
      id,
      counterparty,
      reference,
      amount: BigInt(cents),
      currency: 'EUR',
      date: TODAY,
      payee: PAYEE,
      ...more,
    };
    return { id, counterparty, values: schema.fields.map(({ name }) => row[name] ?? null) };
  };
