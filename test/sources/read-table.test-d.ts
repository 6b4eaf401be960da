// Tests of types, which the compiler checks in `npm run typecheck`. Nothing here is run.
import { expectTypeOf } from 'vitest';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { readCsv } from '../../src/sources/readers/csv/read-csv.js';
import { readSource, type Source } from '../../src/sources/source.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, seen: { type: 'timestamp', optional: true } },
});
type Rows = { id: bigint; seen: Date | null }[];

export async function readersKeepTheTypesOfTheSchema(bytes: Uint8Array, source: Source) {
  expectTypeOf(readCsv(schema, bytes, { file: 'a.csv' }).dataset.toObjects()).toEqualTypeOf<Rows>();
  expectTypeOf((await readSource(schema, source)).dataset.toObjects()).toEqualTypeOf<Rows>();
}
