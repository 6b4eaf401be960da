import { expect, expectTypeOf, it } from 'vitest';
import { defineSchema, type PartialRow, type Row } from '../../../src/index.js';
import type { RowChange } from '../../../src/node/index.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { verifyReceipt } from '../../../src/verify.js';

const text = { type: 'string', maxLength: 16_384 } as const;
const definition = {
  name: 'notes',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, north: text, south: text, east: text, west: text },
} as const;
const schema = defineSchema(definition);
type Notes = typeof schema;

const BANKS = ['north', 'south', 'east', 'west'] as const;
const long = 'x'.repeat(16_384);
const plain = (id: bigint) => ({ id, north: 'a', south: 'b', east: 'c', west: 'd' });
/** Each bank holds three of these four values. No record has room for all, so the agreed row is in the list and not in the base. */
const overlong = { id: 4n, north: long, south: long, east: long, west: long };
const partial = { id: 1n, north: 'a', south: 'b', east: 'c' };

it('changes and receipts say whether a row is complete, and have the types of the schema', async () => {
  let tableOf = (_bank: string): Row<Notes>[] => [plain(1n), plain(2n)];
  await using consortium = await createTestConsortium({
    profile: 'shared',
    schema,
    banks: BANKS,
    records: (bank) => tableOf(bank),
  });
  await consortium.runEpoch();
  tableOf = (bank) => [{ ...partial, west: bank }, plain(3n), { ...overlong, [bank]: 'short' }];
  const { epoch, manifest, changes } = await consortium.runEpoch();

  const found: RowChange<Notes>[] = [];
  for await (const change of changes) {
    found.push(change);
    if (change.type === 'complete') expectTypeOf(change.after).toEqualTypeOf<Row<Notes>>();
    else if (change.type === 'partial') expectTypeOf(change.after).toEqualTypeOf<PartialRow<Notes>>();
    else expectTypeOf(change.before.id).toEqualTypeOf<bigint>();
  }
  expect(new Set(found)).toEqual(
    new Set([
      { type: 'partial', before: plain(1n), after: partial },
      { type: 'removed', before: plain(2n), after: null },
      { type: 'complete', before: null, after: plain(3n) },
      { type: 'complete', before: null, after: overlong },
    ]),
  );

  const receiptOf = (id: number) => consortium.banks.north.receipt({ epoch, key: { id } });
  const verified = async (id: number) => verifyReceipt(manifest, await receiptOf(id), { schema });
  const { key, claim } = await verified(4);
  expectTypeOf(key).toEqualTypeOf<{ id: bigint }>();
  if (claim.state === 'present') expectTypeOf(claim.row).toEqualTypeOf<Row<Notes>>();
  expect(claim.state).toBe('present');
  expect((await verified(1)).claim).toEqual({ state: 'partial', row: partial });

  const receipt = await receiptOf(3);
  const other = defineSchema({ ...definition, fields: { ...definition.fields, west: { type: 'integer' } } });
  await expect(verifyReceipt(manifest, receipt, { schema: other })).rejects.toMatchObject({
    detail: { code: 'SCHEMA_MISMATCH', epoch },
  });
  // @ts-expect-error: a definition is not a schema.
  await expect(verifyReceipt(manifest, receipt, { schema: definition })).rejects.toThrow('is not a schema');
  // @ts-expect-error: types cannot be claimed without the schema that is checked.
  await verifyReceipt<Notes>(manifest, receipt);
});
