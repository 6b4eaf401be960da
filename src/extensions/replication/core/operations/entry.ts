import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import {
  decode,
  encode,
  fixed,
  list,
  struct,
  throwEncodingError,
  u8,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { BATCH_SIZE, type SignedBatch, signedBatchCodec } from './operation.js';

/** The version of the entry format. */
const FORMAT = 2;
const CHECKSUM_LENGTH = 8;

export const partsCodec = struct({
  format: u8,
  checksum: fixed(CHECKSUM_LENGTH, 'checksum'),
  batches: list(signedBatchCodec, BATCH_SIZE, 'batches'),
});

/**
 * Encodes an entry, the payload that an engine orders: a format version, a checksum and batches of several
 * banks. The checksum distinguishes disk corruption from an unknown format. Signatures alone could not,
 * because a corrupted batch looks like a forgery.
 */
export function encodeEntry(batches: readonly SignedBatch[]): Uint8Array {
  return encode(partsCodec, { format: FORMAT, checksum: checksumOf(batches), batches });
}

/**
 * Decodes the batches of an entry. An engine's own empty payload has none.
 * @throws an encoding error if the entry has another format, is corrupt or is not canonical
 */
export function decodeEntry(payload: Uint8Array): readonly SignedBatch[] {
  if (payload.length === 0) return [];
  const { format, checksum, batches } = decode(partsCodec, payload);
  if (format !== FORMAT || batches.length === 0) {
    throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'entry format' });
  }
  if (!equalBytes(checksum, checksumOf(batches))) {
    throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'entry checksum', offset: 1 });
  }
  return batches;
}

function checksumOf(batches: readonly SignedBatch[]): Uint8Array {
  const parts = batches.flatMap(({ body, signature }) => [body, signature]);
  return hash('operations', ...parts).subarray(0, CHECKSUM_LENGTH);
}

/**
 * Caches decoded entries. The key is the array object and not its contents, so replicas that run in one
 * process share nothing through the cache.
 */
const previewed = new WeakMap<Uint8Array, readonly SignedBatch[]>();

/** Decodes an entry and caches the result for {@link takeEntry}. The payload must not change until then. */
export function previewEntry(payload: Uint8Array): readonly SignedBatch[] {
  const batches = decodeEntry(payload);
  previewed.set(payload, batches);
  return batches;
}

/** Decodes an entry for execution, using and evicting the result that {@link previewEntry} cached. */
export function takeEntry(payload: Uint8Array): readonly SignedBatch[] {
  const batches = previewed.get(payload) ?? decodeEntry(payload);
  previewed.delete(payload);
  return batches;
}
