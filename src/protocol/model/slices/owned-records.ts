/**
 * The encoding of the rows that their owner deals. They are about to be public, so their length need not be hidden.
 * Each column is deflated by itself, because the values of one field resemble each other.
 */

import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { decompress } from '../../../crypto/encoding/decompression.js';
import { bytes, Reader, throwEncodingError, varint, Writer } from '../../../crypto/encoding/encoding.js';
import { MAX_WIRE_RECORD_BYTES } from '../../../data/oprf/wire-record.js';
import { readCellBytes } from '../../../data/schema/record.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Compressor } from './record-list.js';

/** The bytes after a record's fields: the last byte of a placeholder, and the OPRF elements under `private`. */
const restCodec = bytes(MAX_WIRE_RECORD_BYTES, 'rest of a record');

/** Returns an upper bound on the bytes that the columns take beyond those of their records. */
export const columnsOverhead = ({ fields }: Schema): number => 1024 + 16 * fields.length;

/** Encodes the number of these records and, unless that is 0, a column for each field and one for their rests. */
export function encodeOwnedRecords(
  schema: Schema,
  records: readonly Uint8Array[],
  compress: Compressor,
): Uint8Array {
  const columns = schema.fields.map(() => new Writer());
  const rests = new Writer();
  for (const record of records) {
    const reader = new Reader(record);
    for (const [f, column] of columns.entries()) column.bytes(readCellBytes(schema, f, reader, record));
    restCodec.write(rests, record.subarray(reader.offset));
  }

  const writer = new Writer();
  varint.write(writer, records.length);
  for (const column of records.length > 0 ? [...columns, rests] : []) {
    bytes(Number.MAX_SAFE_INTEGER).write(writer, compress(column.view()));
  }
  return writer.finish();
}

/**
 * Reads what {@link encodeOwnedRecords} wrote. It has many encodings, so nobody may encode it again to check a hash.
 * @param most the most records
 * @param limit the most bytes of all columns together, once they are inflated
 * @throws `EncodingError` or `ValueError`
 */
export function readOwnedRecords(schema: Schema, reader: Reader, most: number, limit: number): Uint8Array[] {
  const count = varint.read(reader);
  if (count > most) {
    throwEncodingError({ code: 'ENCODING_TOO_LARGE', what: 'records', limit: most, got: count });
  }
  if (count === 0) return [];

  let space = limit;
  const readColumn = () => {
    const plain = decompress(bytes(limit, 'column').read(reader), space);
    space -= plain.length;
    return { plain, cells: new Reader(plain) };
  };
  const columns = schema.fields.map(readColumn);
  const rests = readColumn();
  const records = Array.from({ length: count }, () =>
    joinBytes([
      ...columns.map(({ plain, cells }, f) => readCellBytes(schema, f, cells, plain)),
      restCodec.read(rests.cells),
    ]),
  );
  for (const { cells } of [...columns, rests]) cells.finish();
  return records;
}
