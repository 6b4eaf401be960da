// Tests of types. The compiler checks this file in `npm run typecheck`, and `test/package/package.slow.test.ts` checks it
// again against the packed declarations. Nothing here is run.
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { expectTypeOf } from 'vitest';
import {
  Dataset,
  defineSchema,
  parseSchema,
  perField,
  perKey,
  type ReconcileFunction,
  type Row,
  type RowInput,
  reconcile,
  type Schema,
} from '../../../src/index.js';

const head = { name: 'accounts', version: 1, absence: 'vote' } as const;
const schema = defineSchema({
  ...head,
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    balance: { type: 'decimal', scale: 2 },
    owner: { type: 'string', optional: true },
    opened: { type: 'date', optional: true },
    seen: { type: 'timestamp', optional: true },
    state: { type: 'enum', values: ['open', 'closed'], optional: true },
    frozen: { type: 'boolean', optional: true },
  },
});
type Accounts = typeof schema;

export function rowsAreInferred() {
  expectTypeOf<Row<Accounts>>().toEqualTypeOf<{
    id: bigint;
    balance: string;
    owner: string | null;
    opened: string | null;
    seen: Date | null;
    state: 'open' | 'closed' | null;
    frozen: boolean | null;
  }>();
  expectTypeOf<RowInput<Accounts>>().toEqualTypeOf<{
    id: bigint | number | string;
    balance: string;
    owner?: string | null;
    opened?: string | null;
    seen?: Date | string | null;
    state?: 'open' | 'closed' | null;
    frozen?: boolean | null;
  }>();
  expectTypeOf(Dataset.fromObjects(schema, []).toObjects()).toEqualTypeOf<Row<Accounts>[]>();
}

export function typedValuesFitThePlainTypes() {
  expectTypeOf(schema).toExtend<Schema>();
  expectTypeOf(Dataset.fromObjects(schema, [])).toExtend<Dataset>();
  expectTypeOf(parseSchema(42)).toEqualTypeOf<Schema>();
  Dataset.fromObjects(parseSchema(42), [{ anything: 1 }]);
}

export function aSchemaIsAStandardSchema() {
  expectTypeOf(schema).toExtend<StandardSchemaV1>();
  expectTypeOf<StandardSchemaV1.InferOutput<Accounts>>().toEqualTypeOf<Row<Accounts>>();
  expectTypeOf<StandardSchemaV1.InferInput<Accounts>>().toEqualTypeOf<RowInput<Accounts>>();
}

export function wrongDefinitionsDoNotCompile() {
  const id = { type: 'integer' } as const;
  // @ts-expect-error not a definition
  defineSchema(42);
  // @ts-expect-error no such type
  defineSchema({ ...head, key: ['id'], fields: { id: { type: 'integr' } } });
  // @ts-expect-error the key names no field
  defineSchema({ ...head, key: ['di'], fields: { id } });
  // @ts-expect-error asOf names no field
  defineSchema({ ...head, key: ['id'], asOf: 'day', fields: { id } });
  // @ts-expect-error a misspelt member of the schema
  defineSchema({ ...head, key: ['id'], asof: 'id', fields: { id } });
  // @ts-expect-error a misspelt setting
  defineSchema({ ...head, key: ['id'], fields: { id, owner: { type: 'string', optinal: true } } });
  // @ts-expect-error a setting of another type
  defineSchema({ ...head, key: ['id'], fields: { id: { type: 'integer', scale: 2 } } });
  // @ts-expect-error a decimal without a scale
  defineSchema({ ...head, key: ['id'], fields: { id, balance: { type: 'decimal' } } });
  // @ts-expect-error an enum without values
  defineSchema({ ...head, key: ['id'], fields: { id, state: { type: 'enum' } } });
  // @ts-expect-error no such rule
  defineSchema({ ...head, key: ['id'], fields: { id, n: { type: 'integer', resolve: 'mean' } } });
}

interface Account {
  id: number;
  balance: string;
  owner?: string;
}

declare class Entity {
  get id(): bigint;
  balance: string;
  save(): void;
}

export function rightRowsCompile(accounts: Account[], entities: Set<Entity>, cursor: AsyncIterable<Account>) {
  Dataset.fromObjects(schema, accounts);
  Dataset.fromObjects(schema, entities);
  Dataset.fromObjects(schema, JSON.parse('[]'));
  Dataset.fromObjects(schema, [JSON.parse('{}')]);
  Dataset.fromObjects(schema, Dataset.fromObjects(schema, accounts).toObjects());
  Dataset.fromObjects(schema, [
    { id: 1, balance: '1', state: 'open' },
    { id: '2', balance: '1', seen: new Date() },
  ]);
  expectTypeOf(Dataset.fromAsync(schema, cursor)).resolves.toEqualTypeOf<Dataset<Accounts>>();
}

type Misspelt = Account & { opend: string };

export function unknownPropertiesDoNotCompile(rows: Misspelt[], cursor: AsyncIterable<Misspelt>) {
  // @ts-expect-error in a literal
  Dataset.fromObjects(schema, [{ id: 1, balance: '1', onwer: 'Ada' }]);
  // @ts-expect-error in a variable
  Dataset.fromObjects(schema, rows);
  // @ts-expect-error in one member of a union
  Dataset.fromObjects(schema, rows as (Misspelt | (Account & { seen: Date }))[]);
  // @ts-expect-error in an async iterable
  void Dataset.fromAsync(schema, cursor);
  // @ts-expect-error another property is ignored
  Dataset.fromObjects(schema, rows, { ignore: ['note'] });
  // @ts-expect-error a misspelt option
  Dataset.fromObjects(schema, [], { ignored: true });
  Dataset.fromObjects(schema, rows, { ignore: ['opend'] });
  Dataset.fromObjects(schema, rows, { ignore: true });
  Dataset.fromObjects(schema, [{ id: 1, balance: '1', note: 1 }], { ignore: ['note'] });
}

export function inexactValuesDoNotCompile(cursor: AsyncIterable<Account>) {
  // @ts-expect-error a missing field
  Dataset.fromObjects(schema, [{ id: 1 }]);
  // @ts-expect-error a float for a decimal
  Dataset.fromObjects(schema, [{ id: 1, balance: 12.5 }]);
  // @ts-expect-error a Date for a date
  Dataset.fromObjects(schema, [{ id: 1, balance: '1', opened: new Date() }]);
  // @ts-expect-error a number for a timestamp
  Dataset.fromObjects(schema, [{ id: 1, balance: '1', seen: 1_700_000_000 }]);
  // @ts-expect-error no value of the enum
  Dataset.fromObjects(schema, [{ id: 1, balance: '1', state: 'opne' }]);
  // @ts-expect-error null for a required field
  Dataset.fromObjects(schema, [{ id: 1, balance: null }]);
  // @ts-expect-error an async iterable needs fromAsync
  Dataset.fromObjects(schema, cursor);
}

export async function resultsAreTyped(dataset: Dataset<Accounts>, fromFile: Dataset) {
  const { rows, partialRows, breaks } = await reconcile({
    schema,
    datasets: { north: dataset, south: fromFile },
    onProgress: ({ stage }) =>
      expectTypeOf(stage).toExtend<'setup' | 'oprf' | 'agreement' | 'result' | 'sealed'>(),
  });
  expectTypeOf(rows).toEqualTypeOf<Row<Accounts>[]>();
  expectTypeOf(partialRows[0]!.id).toEqualTypeOf<bigint>();
  expectTypeOf(partialRows[0]!.balance).toEqualTypeOf<string | undefined>();
  for (const each of breaks) {
    expectTypeOf(each.key).toEqualTypeOf<{ id: bigint } | null>();
    if (each.field === 'seen') expectTypeOf(each.agreed).toEqualTypeOf<Date | null | undefined>();
    if (each.field === null) expectTypeOf(each.sides[0]!.value).toEqualTypeOf<Row<Accounts> | undefined>();
  }
  await reconcile({ schema: parseSchema(42), datasets: { north: dataset } });
}

export async function wrongOptionsDoNotCompile(datasets: Record<string, Dataset<Accounts>>) {
  const other = defineSchema({ ...head, key: ['id'], fields: { id: { type: 'string' } } });
  // @ts-expect-error a dataset of another schema
  await reconcile({ schema, datasets: { north: Dataset.fromObjects(other, []) } });
  const { receipt } = await reconcile({
    schema,
    datasets: { ...datasets, north: [{ id: 1, balance: '1', state: 'open' }] },
  });
  await reconcile({ schema, datasets: [{ id: 'north', dataset: new Set([{ id: 1, balance: '1' }]) }] });
  // @ts-expect-error a number for a decimal
  await reconcile({ schema, datasets: { north: [{ id: 1, balance: 1 }] } });
  // @ts-expect-error a misspelt field
  await reconcile({ schema, datasets: { north: [{ id: 1, balance: '1', ownr: 'Ada' }] } });
  // @ts-expect-error a missing field
  await reconcile({ schema, datasets: { north: [{ id: 1 }] } });
  await receipt({ key: { id: 1 }, absent: true });
  // @ts-expect-error a key without its field
  await receipt({ key: { balance: '1' } });
  // @ts-expect-error a misspelt option
  await reconcile({ schema, datasets, fault: 1 });
}

export async function reconcileFunctionsAreTypedInPlace(datasets: Record<string, Dataset<Accounts>>) {
  const terms = { name: 'prudent', version: 1 };
  await reconcile({
    schema,
    datasets,
    reconcileFunction: {
      ...terms,
      run: perField('balance', (values, { faults }, { key }) => {
        expectTypeOf(values).toEqualTypeOf<readonly string[]>();
        expectTypeOf(key).toEqualTypeOf<{ id: bigint }>();
        return values[faults];
      }),
    },
  });
  await reconcile({
    schema,
    datasets,
    reconcileFunction: {
      ...terms,
      run: perKey(async ({ key, versions, sorted }, { agreed }) => {
        expectTypeOf(versions[0]!.row).toEqualTypeOf<Row<Accounts>>();
        expectTypeOf(sorted.seen).toEqualTypeOf<readonly Date[]>();
        expectTypeOf(agreed.get(key)).toEqualTypeOf<Row<Accounts> | undefined>();
        return { balance: sorted.balance[0], state: 'open' };
      }),
    },
  });
  await reconcile({
    schema,
    datasets,
    reconcileFunction: {
      ...terms,
      run: ({ datasets: [first] }) => first!.records.map((row) => ({ row })),
    },
  });
}

export const wrongFunctionsDoNotCompile: ReconcileFunction<Accounts>['run'][] = [
  // @ts-expect-error a misspelt field
  perField('blance', () => undefined),
  // @ts-expect-error a value of another type
  perField('balance', () => 1n),
  // @ts-expect-error a misspelt field
  perKey(() => ({ blance: '1' })),
  // @ts-expect-error a row without its key
  () => [{ row: { balance: '1' } }],
];
