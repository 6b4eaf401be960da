import { type Codec, encode, fixed, struct, u53 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';

/** What a replica is after an entry, in a few bytes. Equal at all replicas that have executed the same entries. */
export interface StateHeader {
  /** Index of the last entry that was executed. */
  readonly index: number;
  /** How many operations have been taken up to it, done or not. */
  readonly operations: number;
  /** How many of them since the last checkpoint; an entry without any counts as one. */
  readonly sinceCheckpoint: number;
  /** Digest of the tree over the state. */
  readonly state: Uint8Array;
  /** Head of the audit log. */
  readonly audit: Uint8Array;
}

export const headerCodec: Codec<StateHeader> = struct<StateHeader>({
  index: u53,
  operations: u53,
  sinceCheckpoint: u53,
  state: fixed(32, 'state'),
  audit: fixed(32, 'audit'),
});

/** The 32 bytes that replicas agree on for a checkpoint: they bind index, state and audit log. */
export const headerRoot = (header: StateHeader): Uint8Array =>
  hash('state', Uint8Array.of(2), encode(headerCodec, header));

/** A header, and the index of the entry that wrote the top of its tree. */
export interface StoredHeader {
  readonly header: StateHeader;
  readonly rootIndex: number;
}

export const storedHeaderCodec: Codec<StoredHeader> = struct<StoredHeader>({
  header: headerCodec,
  rootIndex: u53,
});
