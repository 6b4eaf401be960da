import { concatBytes } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { tagOf } from '../../crypto/oprf/voprf.js';
import { type Entry, entryOf } from '../records/dataset.js';
import { MAX_RECORD_BYTES } from '../records/record.js';
import type { Schema } from '../schema/schema.js';

/** Bytes of a witness: the unblinded element of RFC 9497. */
export const OPRF_ELEMENT_LENGTH = 32;
/** Most bytes of a record as it travels. */
export const MAX_WIRE_RECORD_BYTES: number = MAX_RECORD_BYTES + 2 * OPRF_ELEMENT_LENGTH;

/**
 * A plain entry under the tags of two witnesses (64 bytes). Its digest covers the key's tag, as a record digest covers the key:
 * else only an id of 64 bits would hold the key's witness, and under U nothing would.
 */
export function oprfEntry(plain: Entry, witnesses: Uint8Array): Entry {
  const keyDigest = tagOf(plain.keyDigest, witnesses.subarray(0, OPRF_ELEMENT_LENGTH));
  const recordTag = tagOf(plain.digest, witnesses.subarray(OPRF_ELEMENT_LENGTH));
  return {
    ...plain,
    keyDigest,
    digest: hash('tagged-record', concatBytes(keyDigest, recordTag)),
    oprfElements: witnesses,
  };
}

/** What of a manifest says how records travel. */
export interface WireRecordFormat {
  readonly schema: Schema;
  readonly oprf: object | null;
}

/** Bytes that travel after each record. */
export const oprfElementBytes = ({ oprf }: Pick<WireRecordFormat, 'oprf'>): number =>
  oprf ? 2 * OPRF_ELEMENT_LENGTH : 0;

/** A record as it is dealt, handed or fetched: its canonical bytes, then its witnesses if it has any. */
export const encodeWireRecord = ({ bytes, oprfElements: witnesses }: Entry): Uint8Array =>
  witnesses ? concatBytes(bytes, witnesses) : bytes;

/** The canonical bytes in what is {@link encodeWireRecord}. */
export const withoutOprfElements = (terms: WireRecordFormat, bytes: Uint8Array): Uint8Array =>
  bytes.subarray(0, Math.max(0, bytes.length - oprfElementBytes(terms)));

/** The entry of what is {@link encodeWireRecord}, from anywhere; null where it is none. The caller holds its digests against agreed ones. */
export function decodeWireRecord(terms: WireRecordFormat, bytes: Uint8Array): Entry | null {
  // No record is empty, so one that decodes has both witnesses after it.
  const plain = unlessRefused(() => entryOf(terms.schema, withoutOprfElements(terms, bytes)));
  return plain && terms.oprf ? oprfEntry(plain, bytes.slice(plain.bytes.length)) : plain;
}

/** The witness of an entry's key, as a member of a row; none of a plain entry. */
export const keyElementOf = ({ oprfElements: witnesses }: Entry): { oprfElement?: Uint8Array } =>
  witnesses ? { oprfElement: witnesses.subarray(0, OPRF_ELEMENT_LENGTH) } : {};

/** What a key goes by in tables and results: its plain digest, or with a witness the tag of that. */
export const keyDigestOrOprfOutput = (digest: Uint8Array, witness: Uint8Array | undefined): Uint8Array =>
  witness ? tagOf(digest, witness) : digest;
