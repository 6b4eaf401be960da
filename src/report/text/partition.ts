// The wording with which commands and pages say that they cover only one partition of a table.

import type { SchemaPartition } from '../../data/schema/key-range.js';
import type { Fact } from './facts.js';
import { fewInWords } from './numbers.js';

/**
 * Returns the sentence that limits an output to a partition, or no line if the output covers the whole table.
 */
export function partitionLines(partition: SchemaPartition | undefined): string[] {
  if (!partition || partition.count === 1) return [];
  return [
    `This covers only partition ${partition.index}. The table has partitions 0 to ${partition.count - 1}.`,
  ];
}

/** Returns the same sentence as a labelled fact, which is not shown for the whole table. */
export const partitionFact = (partition: SchemaPartition | undefined): Fact => [
  'Partition',
  partitionLines(partition)[0] ?? null,
];

/** The most partitions that a sentence names. */
const MAX_NAMED = 16;

/** Names partitions by their indexes, such as `partition 1` or `partitions 0, 2`. */
export const partitionsInWords = (indexes: readonly number[]): string =>
  `${indexes.length === 1 ? 'partition' : 'partitions'} ${fewInWords(indexes.map(String), MAX_NAMED)}`;
