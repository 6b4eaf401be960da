import { equalBytes } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  decode,
  encode,
  encodingError,
  fixed,
  list,
  struct,
  u8,
} from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { BATCH_SIZE, type SignedBatch, signedBatchCodec } from './operation.js';

/** Version of the form of entries. */
const FORMAT = 1;
const CHECKSUM_LENGTH = 8;

const partsCodec = struct<{
  readonly format: number;
  readonly checksum: Uint8Array;
  readonly batches: readonly SignedBatch[];
}>({
  format: u8,
  checksum: fixed(CHECKSUM_LENGTH, 'checksum'),
  batches: list(signedBatchCodec, BATCH_SIZE, 'batches') as Codec<readonly SignedBatch[]>,
});

/**
 * The payload that an engine puts into the order: batches of several banks behind a format version and a checksum, which tells
 * an entry that a disk has changed from one that is not understood. Signatures alone would not: a changed one looks like a forgery.
 */
export function encodeEntry(batches: readonly SignedBatch[]): Uint8Array {
  return encode(partsCodec, { format: FORMAT, checksum: checksumOf(batches), batches });
}

/**
 * The batches of an entry; none for the empty payload that engines make for themselves.
 * @throws an encoding error: it is of another format, altered, or not canonical
 */
export function decodeEntry(payload: Uint8Array): readonly SignedBatch[] {
  if (payload.length === 0) return [];
  const { format, checksum, batches } = decode(partsCodec, payload);
  if (format !== FORMAT || batches.length === 0)
    encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'entry format' });
  if (!equalBytes(checksum, checksumOf(batches)))
    encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'entry checksum', offset: 1 });
  return batches;
}

function checksumOf(batches: readonly SignedBatch[]): Uint8Array {
  const parts = batches.flatMap(({ body, signature }) => [body, signature]);
  return hash('operations', ...parts).subarray(0, CHECKSUM_LENGTH);
}

/** By the very array that a replica's engine holds: replicas in one process share nothing through it. */
const previewed = new WeakMap<Uint8Array, readonly SignedBatch[]>();

/** {@link decodeEntry} of a payload that is likely to be executed soon, and is not changed until then. */
export function previewEntry(payload: Uint8Array): readonly SignedBatch[] {
  const batches = decodeEntry(payload);
  previewed.set(payload, batches);
  return batches;
}

/** {@link decodeEntry} for the last time: what {@link previewEntry} has read is not read again, nor kept any longer. */
export function takeEntry(payload: Uint8Array): readonly SignedBatch[] {
  const batches = previewed.get(payload) ?? decodeEntry(payload);
  previewed.delete(payload);
  return batches;
}
