import { defineSchema } from '../../../../src/data/definition/schema-json.js';
import type { Schema } from '../../../../src/data/schema/schema.js';
import type { Value } from '../../../../src/data/schema/value.js';
import type { ConflictRow } from '../../../../src/protocol/model/conflict/conflict.js';
import type { ReconcileRequest } from '../../../../src/protocol/model/outcome/request.js';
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

type Row = readonly Value[];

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
