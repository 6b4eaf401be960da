import type { ConflictRow } from '../../../src/data/conflict/conflict.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { KeyRule } from '../../../src/data/outcome/host-rules.js';
import { type Outcome, reconcileOutcome } from '../../../src/data/outcome/outcome.js';
import type { ReconcileRequest } from '../../../src/data/outcome/request.js';
import { sortedRows } from '../../../src/data/outcome/result.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Value } from '../../../src/data/schema/value.js';
import { requestOf } from './reconcile-fixture.js';

export const schema: Schema = defineSchema({
  name: 'positions',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    owner: { type: 'string', maxLength: 12 },
    amount: { type: 'decimal', scale: 2, resolve: 'median', tolerance: '0.05' },
    rating: { type: 'enum', values: ['low', 'high'], optional: true },
    note: { type: 'string', optional: true, resolve: { authority: ['bank-2', 'bank-0'] } },
  },
});

export type Row = readonly Value[];

export const row = (
  owner: string,
  amount: bigint,
  rating: string | null = null,
  note: string | null = null,
): Row => [1n, owner, amount, rating, note];

/** Returns a request for one key, given each bank's record, or null for a bank that lacks it. */
export const requestFor = (
  held: readonly (Row | null)[],
  options: {
    faults?: number;
    opened?: (row: ConflictRow, version: number) => boolean;
    closed?: (row: ConflictRow) => boolean;
  } = {},
): ReconcileRequest =>
  requestOf(
    schema,
    options.faults ?? 1,
    held.map((one) => (one ? [one] : [])),
    { opened: options.opened ?? (() => true), ...(options.closed && { closed: options.closed }) },
  );

export const split = [row('Ada', 100n), row('Ada', 103n, 'high', 'b1'), row('Eve', 300n, null, 'b2'), null];

export const decide = (given: KeyRule, request = requestFor(split)): Outcome =>
  reconcileOutcome(request, { decide: given });

export const valuesOf = (outcome: Outcome) => sortedRows(outcome)[0]?.values;

/** Returns the reason for which each field is unresolved. */
export const reasonsOf = (outcome: Outcome) =>
  Object.fromEntries(
    outcome.breaks.flatMap(({ field, state, reason }) => (state === 'divergent' ? [] : [[field, reason]])),
  );

/** Removes `readonly` at every depth, as a JavaScript caller sees the value. */
export type Mutable<T> = T extends object ? { -readonly [K in keyof T]: Mutable<T[K]> } : T;

export const OUTSIDE_KEY = ['owner', 'amount', 'rating', 'note'];
