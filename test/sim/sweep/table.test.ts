import { describe, expect, it } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { estimatedSeconds, planGrid } from '../../../src/sim/sweep/grid.js';

const schemaWith = (fields: object) =>
  defineSchema({
    name: 'names',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer' }, ...fields },
  });
const schema = schemaWith({ name: { type: 'string' } });
const table = Array.from({ length: 400 }, (_, id) => ({ id, name: `name ${id}` }));
const keysOnly = { schema: schemaWith({}), table: [{ id: 1 }] };
const plan = (options: object) => planGrid({ schema, table, banks: [4], ...options });

describe('the table of a sweep', () => {
  it.each([
    [400, [10, 100, 400]],
    [100, [10, 100]],
    [1, [1]],
  ])('is run whole and in smaller samples by default: %i records', (size, sizes) => {
    expect(plan({ table: table.slice(0, size) }).points.map(({ records }) => records)).toEqual(sizes);
  });

  it('gives a sample of distinct rows from all over the table, which only the seed determines', () => {
    const sample = (options: object) => plan({ records: [50], ...options }).table!.rows.slice(0, 50);
    const ids = sample({}).map(([id]) => Number(id));
    expect(sample({})).toEqual(ids.map((id) => [BigInt(id), `name ${id}`]));
    expect(new Set(ids).size).toBe(50);
    expect(new Set(ids.map((id) => Math.floor(id / 100))).size).toBe(4);
    expect(sample({ table: table.toReversed().values(), records: [50, 400] })).toEqual(sample({}));
    expect(sample({ seed: 2 })).not.toEqual(sample({}));
  });

  it('is estimated to take longer if its records are long', () => {
    const long = plan({ table: table.map(({ id }) => ({ id, name: 'x'.repeat(1000) })) });
    const point = long.points.at(-1)!;
    expect(estimatedSeconds(point, long)).toBeGreaterThan(2 * estimatedSeconds(point, plan({})));
  });

  it.each<[object, string]>([
    [{ records: [10, 401] }, 'records lists 401, but the table has only 400 records'],
    [{ table: undefined }, 'table is needed together with a schema'],
    [{ schema: undefined }, 'schema is needed together with a table'],
    [{ schema: JSON.parse(JSON.stringify(schema)) }, 'schema is not a schema'],
    [{ table: 'names.csv' }, 'table is neither a list of rows nor a Dataset'],
    [{ table: Promise.resolve(table) }, 'await the result'],
    [{ table: [] }, 'table has no records'],
    [{ table: [table[0], table[0]] }, 'row 1: row 0 has the key'],
    [{ table: [{ id: 'one', name: 'x' }] }, 'is not an integer'],
    [{ table: Dataset.fromObjects(keysOnly.schema, keysOnly.table) }, 'table is a Dataset of another schema'],
    [{ ...keysOnly, disputed: [0.1] }, 'disputed must be 0, because the schema has no field outside the key'],
    [{ ...keysOnly, epochs: 2 }, 'churn must be 0'],
    [
      {
        schema: schemaWith({ name: { type: 'string', resolve: { authority: ['a', 'b', 'c'] } } }),
        banks: [2],
      },
      'banks lists 2, but the schema trusts 3 banks',
    ],
  ])('is refused before any run if it does not fit (%#)', (options, message) => {
    expect(() => plan(options)).toThrow(message);
  });
});
