import { rangeOf } from './key-range.js';
import { readKey } from './row.js';
import { buildSchema, type Schema, schemaError } from './schema.js';

/**
 * Divides a table's schema into k partitions, whose epochs can run in parallel. Every possible key belongs to
 * exactly one partition. Each resulting schema has its own digest and refuses the records of other
 * partitions.
 *
 * @param k the number of partitions, from 1 to 1,024
 * @param bounds the k − 1 values of the first key field at which partitions 1, 2, … begin, formatted as in
 * reconciled.csv, so that a query can select a partition. By default, the partitions are equal ranges of a
 * public hash of the key.
 * @throws `SCHEMA_INVALID` for invalid arguments, or if the schema is already a partition
 * @example
 * ```ts
 * import { Dataset, defineSchema, partition } from 'concordat';
 *
 * const fields = { id: { type: 'integer' } } as const;
 * const schema = defineSchema({ name: 'payments', version: 1, absence: 'vote', key: ['id'], fields });
 * const [low, high] = partition(schema, 2, ['1000']);
 * console.log(Dataset.fromObjects(low!, [{ id: 999 }]).size, Dataset.fromObjects(high!, [{ id: 1000 }]).size); // 1 1
 * ```
 * @category Schemas and rows
 * @experimental
 */
export function partition<S extends Schema>(schema: S, k: number, bounds: readonly string[] = []): S[] {
  if (schema.partition)
    schemaError('partition', 'a partition cannot be divided again: divide the whole table');
  return allPartitions(buildSchema({ ...schema, partition: { index: 0, count: k, bounds } })) as S[];
}

/**
 * Takes the schema of one partition, and returns the schemas of all partitions of that table, in order. The
 * list is empty for an undivided table.
 */
export function allPartitions(schema: Schema): Schema[] {
  const own = schema.partition;
  return own
    ? Array.from({ length: own.count }, (_, index) =>
        buildSchema({ ...schema, partition: { ...own, index } }),
      )
    : [];
}

/**
 * Returns the index of the partition that a row belongs to, so that a program can put it into the right dataset.
 *
 * @param schema any of the partitions; for an undivided table the result is 0
 * @param row an object with at least the key fields, in the forms that `Dataset.fromObjects` accepts
 * @throws `VALUE_INVALID` if a key field is missing or invalid
 * @category Partitions
 * @experimental
 */
export function partitionOf(schema: Schema, row: object): number {
  return rangeOf(schema, readKey(schema, row));
}
