import { expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset, entryOf } from '../../../src/data/records/dataset.js';
import { encodeRecord } from '../../../src/data/schema/record.js';
import { schemaCodec } from '../../../src/data/schema/schema.js';
import { parseValue } from '../../../src/data/schema/value.js';
import { falsifyRecord } from '../../../src/sim/datasets/falsify.js';
import { Random } from '../../../src/virtual/random.js';

const schemaOf = (x: object) =>
  defineSchema({
    name: 't',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer' }, x: { type: 'integer', ...x } },
  });

it('bounds are part of a schema’s bytes', () => {
  const schemas = [
    {},
    { min: '0' },
    { max: '0' },
    { min: '0', max: '0' },
    { type: 'decimal', scale: 0, min: '0' },
  ].map(schemaOf);
  for (const schema of schemas)
    expect(decode(schemaCodec, encode(schemaCodec, schema)).fields).toEqual(schema.fields);
  expect(new Set(schemas.map(({ digest }) => toHex(digest))).size).toBe(schemas.length);
});

it.each([
  { min: '2', max: '1' },
  { min: '0.5' },
  { max: 1 },
  { max: '9'.repeat(200) },
  { type: 'string', min: '1' },
])('senseless bounds are refused (%#)', (x) => expect(() => schemaOf(x)).toThrow(/fields\.x\.m/));

it('a value beyond the bounds is refused, as text, as a number and from a peer', () => {
  const schema = schemaOf({ min: '-1', max: '1' });
  for (const x of [-2n, 2n]) {
    expect(() => parseValue(schema.fields[1]!, String(x))).toThrow(/its m/);
    expect(() => Dataset.fromRecords(schema, [[0n, x]])).toThrow(/its m/);
    expect(() => entryOf(schema, encodeRecord(schemaOf({}), [0n, x]))).toThrow(/its m/);
    expect(
      Dataset.fromRecords(schema, [falsifyRecord(schema, [0n, x / 2n], new Random(1)), [1n, x / 2n]]).size,
    ).toBe(2);
  }
});
