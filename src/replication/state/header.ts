import { type Codec, encode, fixed, struct, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';

/**
 * A summary of a replica's state after an entry. It is equal at all replicas that have executed the same
 * entries.
 */
export interface StateHeader {
  /** The index of the last executed entry. */
  readonly index: number;
  /** The number of operations ordered so far, whatever their outcome. */
  readonly operations: number;
  /** The number of operations since the last checkpoint. An entry without any counts as one. */
  readonly sinceCheckpoint: number;
  /** The root digest of the state tree. */
  readonly state: Uint8Array;
  /** The head of the audit log. */
  readonly audit: Uint8Array;
}

export const headerCodec: Codec<StateHeader> = struct<StateHeader>({
  index: u53,
  operations: u53,
  sinceCheckpoint: u53,
  state: fixed(32, 'state'),
  audit: fixed(32, 'audit'),
});

/** Returns the 32-byte checkpoint root, which commits to the index, the state and the audit log. */
export const headerRoot = (header: StateHeader): Uint8Array =>
  hash('state', Uint8Array.of(2), encode(headerCodec, header));

/** A header, with the index of the entry that wrote its tree's root node. */
export interface StoredHeader {
  readonly header: StateHeader;
  readonly rootIndex: number;
}

export const storedHeaderCodec: Codec<StoredHeader> = struct<StoredHeader>({
  header: headerCodec,
  rootIndex: u53,
});
