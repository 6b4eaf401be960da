/** The header, envelopes and signed statements of a dispersal, with their encodings. */

import { MAX_BANKS, type Manifest } from '../../../consortium/manifest/manifest.js';
import { MAX_PAYLOAD } from '../../../consortium/manifest/payload-size.js';
import { maxFaults, quorum } from '../../../consortium/manifest/quorum.js';
import { type Slot, slotCodec } from '../../../consortium/signing/slot.js';
import type { Statement } from '../../../consortium/signing/statement.js';
import { concatBytes, expectBytes, joinBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import {
  type Codec,
  encode,
  fixed,
  list,
  nullable,
  struct,
  u16,
  u53,
} from '../../../crypto/encoding/encoding.js';
import { MAX_VALUES, scalar } from '../../../crypto/groups/scalar-codec.js';
import { hash } from '../../../crypto/hashes/hash.js';
import {
  type DispersalHeader,
  headerCodec,
  type Slice,
  sliceCodecOf,
  TAG_LENGTH,
} from '../../../crypto/slices/format.js';
import { fragmentLength } from '../../../crypto/slices/fragments.js';
import { SKETCH_ITEM_LENGTH } from '../sketch/sketch-key.js';

/**
 * The maximum number of versions that one bank can open, which is the maximum number of rows in a conflict
 * table.
 */
export const MAX_CLAIMS = 1 << 19;

/**
 * The maximum length in bytes of an erasure-coded fragment in any consortium: that of an undivided payload.
 */
export const MAX_FRAGMENT: number = fragmentLength(MAX_PAYLOAD + TAG_LENGTH, 1, 1);

/**
 * Returns the maximum length in bytes of an erasure-coded fragment in a consortium of this size. A payload is
 * divided into q − f parts, and q − f is smallest when f is largest.
 */
export function maxFragment(banks: number): number {
  const faults = maxFaults(banks);
  return fragmentLength(MAX_PAYLOAD + TAG_LENGTH, quorum(banks, faults) - faults, banks);
}

/** The record versions that a dealer claims to hold and must disperse, as the conflict table lists them. */
export interface ClaimedVersions {
  /** The view's sketch key (32 bytes), under which the items are computed. */
  readonly key: Uint8Array;
  /** The key id and version digest (together 24 bytes) of each version, in row order. */
  readonly items: readonly Uint8Array[];
}

/**
 * The signed description of what a dealer disperses under one draft. Only a {@link SlicesHeaderPart} of it is
 * sent.
 */
export interface SlicesHeader {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** The index of the dealing bank. */
  readonly dealer: number;
  /** The digest of the draft, 32 bytes. */
  readonly draftDigest: Uint8Array;
  /** The `claimsDigest` of the versions that the dealer opens, 32 bytes. */
  readonly claimsDigest: Uint8Array;
  /** The dealer's Pedersen commitment, as the draft lists it, 32 bytes. */
  readonly commitment: Uint8Array;
  /**
   * The header of the dispersed payload. Null if the dealer opens no version.
   */
  readonly dispersal: DispersalHeader | null;
  /**
   * The f + 1 VSS commitments to the dealer's statistics, followed by its `namedRowsDigest` if proofs are
   * required. Null unless statistics are secret-shared.
   */
  readonly statistics: readonly Uint8Array[] | null;
}

/** The part of a slices header that a receiver cannot derive from the draft, with the dealer's signature. */
export interface SlicesHeaderPart extends Pick<SlicesHeader, 'dispersal' | 'statistics'> {
  /** The dealer's Ed25519 signature over `slicesStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * One receiver's portion of a dealer's dispersal. The receiver keeps it secret until consensus has decided.
 */
export interface AvidFragment {
  /** The receiver's slice of the payload, or null if no payload is dispersed. */
  readonly slice: Slice | null;
  /**
   * The receiver's VSS shares (at x = receiver + 1) of each of the statistics, followed by its share of their
   * blinding factor. Null if statistics are not shared.
   */
  readonly share: readonly bigint[] | null;
}

/**
 * A receiver's {@link AvidFragment}. The signed root authenticates the slice. A share of the statistics has a
 * signature of its own, so that a wrong one is evidence.
 */
export interface Envelope extends AvidFragment {
  /** The dealer's Ed25519 signature over `envelopeStatement`, 64 bytes. Null if there is no share. */
  readonly signature: Uint8Array | null;
}

const commitments = list(fixed(32, 'commitment'), MAX_BANKS, 'commitments');
const headerPartFields = { dispersal: nullable(headerCodec), statistics: nullable(commitments) };

/** The part of a header that follows from the draft. */
export type SlicesPosition = Omit<SlicesHeader, 'dispersal' | 'statistics'>;

const positionFields = {
  epoch: u53,
  slot: slotCodec,
  dealer: u16,
  draftDigest: fixed(32, 'draft'),
  claimsDigest: fixed(32, 'claims'),
  commitment: fixed(32, 'commitment'),
};
const positionCodec = struct<SlicesPosition>(positionFields);

/** The canonical encoding of a slices header. It does not validate curve points; `acceptSlices` does. */
export const slicesHeaderCodec: Codec<SlicesHeader> = struct<SlicesHeader>({
  ...positionFields,
  ...headerPartFields,
});

export const slicesHeaderPartCodec: Codec<SlicesHeaderPart> = struct<SlicesHeaderPart>({
  ...headerPartFields,
  signature: fixed(64, 'signature'),
});

/** The encoding of a slice in evidence or in the log, for a consortium of any size. */
export const anySliceCodec: Codec<Slice> = sliceCodecOf(MAX_FRAGMENT);

/** The encoding of one receiver's share of the statistics. */
export const shareCodec = list(scalar, MAX_VALUES + 1, 'share');
const fragmentFieldsOf = (slice: Codec<Slice>) => ({ slice: nullable(slice), share: nullable(shareCodec) });
const signature = nullable(fixed(64, 'signature'));

/** The encoding of a receiver's fragment in the log. */
export const avidFragmentCodec: Codec<AvidFragment> = struct<AvidFragment>(fragmentFieldsOf(anySliceCodec));

/**
 * Returns the wire encodings of slices and envelopes, which limit lengths to what a consortium of this size
 * can need.
 */
export function sliceCodecs(banks: number): {
  readonly slice: Codec<Slice>;
  readonly envelope: Codec<Envelope>;
} {
  const slice = sliceCodecOf(maxFragment(banks));
  return { slice, envelope: struct<Envelope>({ ...fragmentFieldsOf(slice), signature }) };
}

export const claimsCodec: Codec<ClaimedVersions> = struct<ClaimedVersions>({
  key: fixed(32, 'key'),
  items: list(fixed(SKETCH_ITEM_LENGTH, 'item'), MAX_CLAIMS, 'items'),
});

/**
 * The claims digest of a dealer that opens no version, under any sketch key: 32 zeros, for which no preimage
 * is known.
 */
export const NO_CLAIMS: Uint8Array = new Uint8Array(32);

/** The number of leading bytes of a claims digest that hold the count of versions. */
const COUNT_LENGTH = 3;

/**
 * Returns the digest of the versions that a header opens. By signing it, a dealer cannot later claim that it
 * was asked for others. The first 3 bytes are the count, so that the header alone bounds the length of the
 * payload. The other 29 are a hash, for which a collision takes 2^116 attempts.
 *
 * @returns 32 bytes; {@link NO_CLAIMS} if there are no items
 * @throws `BYTES_WRONG_LENGTH`
 */
export function claimsDigest({ key, items }: ClaimedVersions): Uint8Array {
  expectBytes(key, 32, 'key');
  for (const item of items) expectBytes(item, SKETCH_ITEM_LENGTH, 'item');
  if (items.length === 0) return NO_CLAIMS.slice();
  const count = uint64(items.length).subarray(8 - COUNT_LENGTH);
  return concatBytes(count, hash('claims', key, joinBytes(items)).subarray(COUNT_LENGTH));
}

/** Returns the number of versions that a claims digest covers. */
export const claimsCount = (claims: Uint8Array): number =>
  claims.subarray(0, COUNT_LENGTH).reduce((count, byte) => 256 * count + byte, 0);

/**
 * Returns the hash of a whole header (32 bytes), by which acknowledgements, releases and evidence refer to a
 * dealer's slices.
 */
export function slicesRoot(header: SlicesHeader): Uint8Array {
  return hash('slices', encode(slicesHeaderCodec, header));
}

/** Identifies a slices header by the values that its dealer signs. */
export interface SlicesId {
  readonly epoch: number;
  readonly slot: Slot;
  /** The header's {@link slicesRoot}. */
  readonly root: Uint8Array;
}

/**
 * Returns the statement that a dealer signs once per slot. Any two different headers in one slot are
 * therefore an equivocation.
 */
export function slicesStatement(header: SlicesHeader | SlicesId): Statement {
  const { epoch, slot } = header;
  return { type: 'slices', epoch, slot, body: 'root' in header ? header.root : slicesRoot(header) };
}

/** Returns the statement that a dealer signs for one receiver's share of the statistics. */
export function envelopeStatement(
  { epoch, slot, root }: SlicesId,
  receiver: number,
  share: readonly bigint[],
): Statement {
  const body = hash('envelope', root, uint64(receiver), encode(shareCodec, [...share]));
  return { type: 'envelope', epoch, slot, body };
}

/** Returns a receiver's envelope, in which the dealer signs only the share of the statistics. */
export function envelopeOf(
  id: SlicesId,
  receiver: number,
  fragment: AvidFragment,
  sign: (statement: Statement) => Uint8Array,
): Envelope {
  return { ...fragment, signature: fragment.share && sign(envelopeStatement(id, receiver, fragment.share)) };
}

/**
 * Returns the bytes that bind a dispersal to its consortium and position, so that its slices cannot be
 * replayed.
 */
export const dispersalContext = ({ consortiumId }: Manifest, position: SlicesPosition): Uint8Array =>
  concatBytes(consortiumId, encode(positionCodec, position));
