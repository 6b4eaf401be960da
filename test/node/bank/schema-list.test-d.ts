// The types of a bank that is opened with several schemas. The compiler checks this file, and nothing runs it.

import { expectTypeOf } from 'vitest';
import {
  type Break,
  defineSchema,
  type ReconcileFunction,
  type Row,
  type Schema,
} from '../../../src/index.js';
import { type BankHandle, type CompleteEpoch, openBank } from '../../../src/node/index.js';

const table = { name: 'payments', absence: 'vote' } as const;
const fields = { id: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } } as const;
const note = { type: 'string', optional: true } as const;
const first = defineSchema({ ...table, version: 1, key: ['id'], fields });
const second = defineSchema({ ...table, version: 2, key: ['id'], fields: { ...fields, note } });
const third = defineSchema({ ...table, version: 3, key: ['code'], fields: { code: { type: 'string' } } });
const schemas = [first, second];
type Payments = (typeof schemas)[number];
const config = 'node.json';

expectTypeOf(first.version).toEqualTypeOf<1>();

// The version narrows a result.
const bank = await openBank({ config, schema: schemas, records: () => [{ id: 1, amount: '1', note: 'x' }] });
expectTypeOf(bank).toEqualTypeOf<BankHandle<Payments>>();
const result = await bank.result();
if (result.state === 'complete') {
  expectTypeOf(result.schemaVersion).toEqualTypeOf<1 | 2>();
  // @ts-expect-error The epoch may be older than the field.
  for await (const row of result.rows) row.note;
  if (result.schemaVersion === 2) expectTypeOf(result).toEqualTypeOf<CompleteEpoch<typeof second>>();
  else expectTypeOf(result.rows).toEqualTypeOf<AsyncIterable<Row<typeof first>>>();
}

// A break may be about a field that only one schema has.
declare const found: Break<Payments>;
if (found.field === 'note') expectTypeOf(found.agreed).toEqualTypeOf<string | null | undefined>();

// Each schema has its own rows and keys.
const rekeyed = await openBank({
  config,
  schema: [second, third],
  records: ({ schema }) => (schema === second ? [{ id: 1, amount: '1' }] : [{ code: 'P1' }]),
});
await rekeyed.receipt({ epoch: 0, key: { id: 1 } });
await rekeyed.receipt({ epoch: 1, key: { code: 'P1' } });
// @ts-expect-error No listed schema has this field.
await openBank({ config, schema: schemas, records: () => [{ id: 1, amount: '1', nite: 'x' }] });

// A function may be for any listed schema, and for no other.
declare const ofFirst: ReconcileFunction<typeof first>;
declare const ofSecond: ReconcileFunction<typeof second>;
await openBank({ config, schema: schemas, reconcileFunction: [ofFirst, ofSecond] });
// @ts-expect-error The second schema is not listed.
await openBank({ config, schema: [first, third], reconcileFunction: ofSecond });

// A program's generic code still sees the rows of its type parameter.
export async function latestRows<S extends Schema>(
  handle: BankHandle<S>,
): Promise<AsyncIterable<Row<S>> | null> {
  return (await handle.result()).rows;
}
