/** The plaintext of a dispersal: the opened records, and their validation. */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import {
  MAX_PAYLOAD,
  PAYLOAD_OVERHEAD,
  RECORD_PREFIX_LENGTH,
} from '../../../consortium/manifest/payload-size.js';
import { concatBytes, equalBytes } from '../../../crypto/encoding/bytes.js';
import { type Codec, decode, encode, throwEncodingError, varint } from '../../../crypto/encoding/encoding.js';
import { decodeWireRecord, oprfElementBytes } from '../../../data/oprf/wire-record.js';
import type { Entry } from '../../../data/records/dataset.js';
import { longestRecord } from '../../../data/schema/record.js';
import { unlessRefused } from '../../../errors/error.js';
import { isBaseRowId } from '../conflict/base-version.js';
import { KEY_ID_LENGTH, SketchKey } from '../sketch/sketch-key.js';
import { type RecordList, recordListCodec } from './record-list.js';
import type { ClaimedVersions } from './slice-header.js';

/**
 * Encodes records without compression, and appends zeros, so that the payload is as long as if each record
 * had its padded length.
 * @param padded maps the length of a record in bytes to one that is at least as great
 */
export function encodePadded(records: readonly Uint8Array[], padded: (length: number) => number): Uint8Array {
  const withPrefix = (length: number): number => encode(varint, length).length + length;
  let padding = 0;
  for (const { length } of records) {
    if (padded(length) > length) padding += withPrefix(padded(length)) - withPrefix(length);
  }
  const plain = encode(recordListCodec(records.length, MAX_PAYLOAD), { isCompressed: false, records });
  return concatBytes(plain, new Uint8Array(padding));
}

/**
 * Decodes a payload of at most `records` records, which may be followed by zeros.
 * @param limit see {@link recordListCodec}
 * @throws `EncodingError`
 */
export function decodePadded(records: number, padded: Uint8Array, limit = MAX_PAYLOAD): RecordList {
  const codec = recordListCodec(records, limit);
  const read: Codec<RecordList>['read'] = (reader) => {
    const payload = codec.read(reader);
    const { offset } = reader;
    if (reader.bytes(reader.left, 'padding').some((byte) => byte !== 0)) {
      throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'padding', offset });
    }
    return payload;
  };
  return decode({ ...codec, read }, padded);
}

/**
 * Returns the maximum length in bytes of a payload with this many records. It bounds what a dealer can make
 * its receivers store and send to each other.
 * @internal
 */
export function payloadLimit({ schema, oprf }: Pick<Manifest, 'schema' | 'oprf'>, records: number): number {
  const each = RECORD_PREFIX_LENGTH + longestRecord(schema) + oprfElementBytes({ oprf });
  return Math.min(MAX_PAYLOAD, PAYLOAD_OVERHEAD + records * each);
}

/** The ways in which a payload can be invalid. Each proves the dealer faulty; see {@link checkPayload}. */
export type PayloadFault = 'malformed' | 'contradicts-claims';

/** The contents of a valid payload. */
export interface OpenedPayload {
  readonly verdict: 'opened';
  /** The opened records, in the order of the claims. */
  readonly entries: readonly Entry[];
}

/**
 * Checks a reconstructed payload against what its dealer signed. Every bank runs the same checks in this
 * order:
 * - `malformed`: the bytes do not decode, inflate beyond {@link payloadLimit}, or are not one record of the
 *   schema for each claim.
 * - `contradicts-claims`: the records or their OPRF elements are not those that the dealer claimed to hold.
 *
 * Never throws. It does not show that a record is true.
 *
 * @param claims the claims whose digest is in the dealer's header
 */
export function checkPayload(
  manifest: Manifest,
  claims: ClaimedVersions,
  payload: Uint8Array,
): OpenedPayload | { readonly verdict: PayloadFault } {
  const count = claims.items.length;
  const parts = unlessRefused(() => decodePadded(count, payload, payloadLimit(manifest, count)));
  if (parts?.records.length !== count) return { verdict: 'malformed' };
  const entries = parts.records.map((record) => decodeWireRecord(manifest, record));
  if (!entries.every((entry) => entry !== null)) return { verdict: 'malformed' };
  const key = new SketchKey(claims.key);
  const asClaimed = (entry: Entry, i: number) => isRecordOfItem(key, entry, claims.items[i]!);
  if (!entries.every(asClaimed)) return { verdict: 'contradicts-claims' };
  return { verdict: 'opened', entries };
}

/**
 * Returns whether a record is the one that a sketch item stands for. The id of a base's row is not checked,
 * because evidence must be verifiable without the base. The version digest alone identifies the record, with
 * its key.
 */
export function isRecordOfItem(key: SketchKey, { keyDigest, digest }: Entry, item: Uint8Array): boolean {
  const expected = key.item(keyDigest, digest);
  if (!isBaseRowId(item)) return equalBytes(expected, item);
  return equalBytes(expected.slice(KEY_ID_LENGTH), item.slice(KEY_ID_LENGTH));
}
