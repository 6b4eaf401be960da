import { defineSchema, partition } from 'concordat';

const schema = defineSchema({
  name: 'payments',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } },
});

export const PARTITIONS = partition(schema, 8, ['100', '200', '300', '400', '500', '600', '700']);
