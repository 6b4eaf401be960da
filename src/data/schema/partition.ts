import { buildSchema, expectSchemaTexts, type Schema, throwSchemaError } from './schema.js';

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
 */
export function partition<S extends Schema>(schema: S, k: number, bounds: readonly string[] = []): S[] {
  if (schema.partition) {
    throwSchemaError('partition', 'a partition cannot be divided again: divide the whole table');
  }
  const first = buildSchema({ ...schema, partition: { index: 0, count: k, bounds } });
  expectSchemaTexts(first);
  return allPartitions(first) as S[];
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
