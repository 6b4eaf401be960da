import { rangeOf } from './key-range.js';
import { buildSchema, type Schema, schemaError } from './schema.js';
import { checkValue, type Value } from './value.js';

/**
 * Divides a table into k, for epochs that run side by side. Every possible key is in exactly one of them. Each schema has a
 * digest of its own, and refuses the records of the others wherever they come from.
 *
 * @param k 1 to 1,024
 * @param bounds the k − 1 values of the first key field at which partitions 1, 2, … begin, as reconciled.csv writes them: a
 * query can then select a partition. Left out, the ranges are equal ones of a public hash of the key.
 * @throws `SCHEMA_INVALID`, also for a schema that is a partition already
 */
export function partition(schema: Schema, k: number, bounds: readonly string[] = []): Schema[] {
  if (schema.partition) schemaError('partition', 'a partition is not divided again: divide the whole');
  return allPartitions(buildSchema({ ...schema, partition: { index: 0, count: k, bounds } }));
}

/** All partitions of the division that this schema is one of, in order; none of a whole table. */
export function allPartitions(schema: Schema): Schema[] {
  const own = schema.partition;
  return own
    ? Array.from({ length: own.count }, (_, index) =>
        buildSchema({ ...schema, partition: { ...own, index } }),
      )
    : [];
}

/**
 * The index of the partition that a record belongs to.
 * @param schema any of the partitions; of a whole table the answer is 0
 * @param values the record, in the schema's order
 * @throws `VALUE_INVALID` when a key field's value is not its field's
 */
export function partitionOf(schema: Schema, values: readonly Value[]): number {
  for (const f of schema.keyIndexes) checkValue(schema.fields[f]!, values[f] ?? null);
  return rangeOf(schema, values);
}
