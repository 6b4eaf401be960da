import {
  bytes,
  type Decoded,
  encode,
  fixed,
  list,
  struct,
  u32,
  union,
} from '../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../data/maps.js';
import type { Dataset } from '../../data/records/dataset.js';
import { MAX_RECORD_BYTES } from '../../data/schema/record.js';

/**
 * The size limit of the records in one message, including their length prefixes. A longer record is sent
 * alone.
 */
const CHUNK_BYTES = 1 << 20;
/** The maximum size of a record's length prefix. */
const RECORD_OVERHEAD = 3;

/** A message of naive broadcast. */
export type NaiveMessage = Decoded<typeof naiveCodec>;

/** The wire encoding of {@link NaiveMessage}. */
export const naiveCodec = union({
  /** One chunk of the sender's dataset. `chunk` counts from 0, and `chunks` is the total number. */
  records: struct({
    chunk: u32,
    chunks: u32,
    records: list(bytes(MAX_RECORD_BYTES, 'record'), CHUNK_BYTES, 'records'),
  }),
  /** The digest of the union that the sender computed. A higher round replaces a lower one. */
  digest: struct({ round: u32, digest: fixed(32, 'digest') }),
});

/**
 * Encodes each message of a naive broadcast once. Receivers get the same byte array that the sender made, so
 * they look its content up here. Decoding it at every receiver would dominate a simulation with many banks.
 */
export class NaiveMessages {
  readonly #messages = new WeakMap<Uint8Array, NaiveMessage>();
  readonly #chunks = new Map<Dataset, readonly Uint8Array[]>();

  /** @param pack transforms an encoded message of records for the wire, for example by compressing it */
  constructor(private readonly pack = (message: Uint8Array): Uint8Array => message) {}

  /**
   * Returns a dataset's records in order, in messages of at most about 1 MiB. An empty dataset gives one
   * empty message.
   */
  recordMessages(dataset: Dataset): readonly Uint8Array[] {
    return getOrInsert(this.#chunks, dataset, () =>
      this.listMessages(dataset.entries.map((entry) => entry.bytes)),
    );
  }

  /** Returns a list of records or key digests in messages of at most about 1 MiB. */
  listMessages(items: readonly Uint8Array[]): Uint8Array[] {
    const parts = split(items);
    return parts.map((records, chunk) =>
      this.#encode({ type: 'records', chunk, chunks: parts.length, records }),
    );
  }

  /** Encodes the 32-byte digest of a union. */
  digestMessage(round: number, digest: Uint8Array): Uint8Array {
    return this.#encode({ type: 'digest', round, digest });
  }

  /** Returns the message for a byte array that this object encoded. */
  read(encoded: Uint8Array): NaiveMessage {
    return this.#messages.get(encoded)!;
  }

  #encode(message: NaiveMessage): Uint8Array {
    const plain = encode(naiveCodec, message);
    const encoded = message.type === 'records' ? this.pack(plain) : plain;
    this.#messages.set(encoded, message);
    return encoded;
  }
}

function split(records: readonly Uint8Array[]): Uint8Array[][] {
  const parts: Uint8Array[][] = [[]];
  let size = 0;
  for (const record of records) {
    size += record.length + RECORD_OVERHEAD;
    if (size > CHUNK_BYTES) {
      parts.push([]);
      size = record.length + RECORD_OVERHEAD;
    }
    parts.at(-1)!.push(record);
  }
  return parts;
}
