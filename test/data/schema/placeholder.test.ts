import { describe, expect, it } from 'vitest';
import { concatBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { decodeWireRecord } from '../../../src/data/oprf/wire-record.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { hasPlaceholder } from '../../../src/data/records/number-columns.js';
import { placeholderOf } from '../../../src/data/schema/placeholder.js';
import { decodeRecord, encodeRecord } from '../../../src/data/schema/record.js';
import { claimingPlaceholders } from '../../../src/sim/datasets/placeholders.js';

const schema = parseSchema({
  name: 'rows',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    name: { type: 'string', maxLength: 1 },
    id: { type: 'integer' },
    note: { type: 'string', optional: true },
    isOpen: { type: 'boolean' },
    currency: { type: 'enum', values: ['CHF', 'EUR'] },
    above: { type: 'integer', min: '5', max: '9' },
    below: { type: 'integer', max: '-3' },
    day: { type: 'date' },
    at: { type: 'timestamp' },
  },
});
const RECORD = ['a', 7n, 'b', true, 'EUR', 6n, -4n, 1n, 1n];
const FILLED = ['?', 7n, null, false, 'CHF', 5n, -3n, 0n, 0n];
const placeholder = placeholderOf(schema, RECORD, 3);
const decode = (bytes: Uint8Array, maxUnreadableRows = 1) =>
  decodeWireRecord({ schema, oprf: null, parameters: { maxUnreadableRows } }, bytes);

describe('a placeholder', () => {
  it("is the record with its key and the fixed values, followed by the bank's index", () => {
    expect(toHex(placeholder)).toBe(`${toHex(encodeRecord(schema, FILLED))}03`);
  });

  it('decodes to its key alone, whatever its index', () => {
    for (const bank of [0, 3, 255]) {
      const values = RECORD.map((value, f) => (f === 1 ? value : null));
      expect(decode(placeholderOf(schema, RECORD, bank))).toMatchObject({ values, isPlaceholder: true });
    }
  });

  it('is no record, and is invalid on the wire without the term', () => {
    expect(() => decodeRecord(schema, placeholder)).toThrow();
    expect(decode(placeholder, 0)).toBeNull();
  });

  it('is invalid with any other value, or with a further byte', () => {
    for (const f of RECORD.keys()) {
      const altered = concatBytes(encodeRecord(schema, FILLED.with(f, RECORD[f]!)), Uint8Array.of(3));
      expect(decode(altered) === null, schema.fields[f]!.name).toBe(f !== 1);
    }
    expect(decode(concatBytes(placeholder, Uint8Array.of(0)))).toBeNull();
  });

  it('is told apart from a record with the fixed values', () => {
    const dataset = Dataset.fromRecords(schema, [FILLED, RECORD.with(1, 8n)]);
    expect(decode(encodeRecord(schema, FILLED))).not.toHaveProperty('isPlaceholder');
    expect(hasPlaceholder(dataset)).toBe(false);
    expect(hasPlaceholder(claimingPlaceholders(dataset, [{ values: FILLED, bank: 0 }]))).toBe(true);
  });
});
