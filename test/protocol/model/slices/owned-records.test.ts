import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../../src/crypto/encoding/bytes.js';
import { compress } from '../../../../src/crypto/encoding/compression.js';
import { Reader } from '../../../../src/crypto/encoding/encoding.js';
import { encodeRecord } from '../../../../src/data/schema/record.js';
import { unlessRefused } from '../../../../src/errors/error.js';
import { parseSchema } from '../../../../src/index.js';
import { encodeOwnedRecords, readOwnedRecords } from '../../../../src/protocol/model/slices/owned-records.js';
import { payloadLimit } from '../../../../src/protocol/model/slices/slice-payload.js';

const schemaOf = (fields: object) =>
  parseSchema({
    name: 'rows',
    version: 1,
    absence: 'vote',
    key: ['id'],
    owner: 'id',
    fields: { id: { type: 'integer' }, ...fields },
  });
const schema = schemaOf({ note: { type: 'string', optional: true }, isOpen: { type: 'boolean' } });
const read = (bytes: Uint8Array, most = 50, limit = 10_000) =>
  readOwnedRecords(schema, new Reader(bytes), most, limit);

const records = fc.array(
  fc
    .tuple(
      fc.bigInt(-(2n ** 70n), 2n ** 70n),
      fc.option(fc.string({ minLength: 1 })),
      fc.boolean(),
      fc.uint8Array({ maxLength: 65 }),
    )
    .map(([id, note, isOpen, rest]) => concatBytes(encodeRecord(schema, [id, note, isOpen]), rest)),
  { maxLength: 50 },
);

describe('the rows that their owner deals', () => {
  it('come back as they were, with whatever follows their fields', () => {
    fc.assert(
      fc.property(
        records,
        (given) => void expect(read(encodeOwnedRecords(schema, given, compress))).toEqual(given),
      ),
    );
  });

  it('are read or refused after any change of a byte', () => {
    const property = fc.property(records, fc.nat(), fc.integer({ min: 1, max: 255 }), (given, at, mask) => {
      const bytes = encodeOwnedRecords(schema, given, compress);
      bytes[at % bytes.length]! ^= mask;
      expect(unlessRefused(() => read(bytes))?.length ?? 0).toBeLessThanOrEqual(50);
    });
    fc.assert(property);
  });

  it('are refused if they are too many, or if their columns together inflate beyond the limit', () => {
    const given = Array.from({ length: 40 }, () => encodeRecord(schema, [1n, 'x'.repeat(20), true]));
    const bytes = encodeOwnedRecords(schema, given, compress);
    const inflated = given.reduce((sum, { length }) => sum + length + 1, 0);
    expect(read(bytes, 40, inflated)).toEqual(given);
    expect(() => read(bytes, 39)).toThrow('records');
    expect(() => read(bytes, 40, inflated - 1)).toThrow('inflated bytes');
  });

  it('fit into their payload even if each column has one byte', () => {
    const wide = schemaOf(
      Object.fromEntries(Array.from({ length: 255 }, (_, i) => [`f${i}`, { type: 'boolean' }])),
    );
    const record = encodeRecord(wide, [1n, ...new Array<boolean>(255).fill(true)]);
    expect(encodeOwnedRecords(wide, [record], compress).length).toBeLessThan(
      payloadLimit({ schema: wide, oprf: null }, 1),
    );
  });
});
