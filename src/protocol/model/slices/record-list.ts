/**
 * The encoding of the records in a payload and in a `records` message, apart from those that their owner deals.
 */

import { decompress } from '../../../crypto/encoding/decompression.js';
import { bool, bytes, type Codec, decode, encode, list } from '../../../crypto/encoding/encoding.js';
import { MAX_WIRE_RECORD_BYTES } from '../../../data/oprf/wire-record.js';
import { throwWrongType } from '../../../errors/argument.js';

/** Records on their way to another bank. */
export interface RecordList {
  /**
   * Whether they are deflated on the wire. Only under `shared`: otherwise no length may depend on their
   * contents.
   */
  readonly isCompressed: boolean;
  /** The canonical bytes of each record, followed by its OPRF elements under `private`. */
  readonly records: readonly Uint8Array[];
}

/** The type of `compress`. */
export type Compressor = (plain: Uint8Array) => Uint8Array;

/**
 * Returns the codec of at most `count` records. A compressed list has many encodings, so nobody may encode it
 * again to check a hash or a signature.
 * @param limit the most bytes of a compressed list, before and after it is inflated
 * @param compress is needed only to write a compressed list. It is passed in, so that a verifier need not
 * load it.
 */
export function recordListCodec(
  count: number,
  limit: number,
  compress: Compressor = () => throwWrongType('compress', 'a function'),
): Codec<RecordList> {
  const plain = list(bytes(MAX_WIRE_RECORD_BYTES, 'record'), count, 'records');
  const deflated = bytes(limit, 'compressed records');
  return {
    write(writer, { isCompressed, records }) {
      bool.write(writer, isCompressed);
      if (isCompressed) deflated.write(writer, compress(encode(plain, [...records])));
      else plain.write(writer, [...records]);
    },
    read(reader) {
      const isCompressed = bool.read(reader);
      const records = isCompressed
        ? decode(plain, decompress(deflated.read(reader), limit))
        : plain.read(reader);
      return { isCompressed, records };
    },
  };
}
