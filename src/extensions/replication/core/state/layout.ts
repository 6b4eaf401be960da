/**
 * The layout of a replica's store: the names under which things are kept, and the header of each state. Both
 * are part of the on-disk format.
 */

import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import {
  bytes,
  type Decoded,
  encode,
  fixed,
  list,
  nullable,
  struct,
  u53,
  varint,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { type Checkpoint, MAX_MESSAGE } from '../engine/engine.js';
import { decodeFromStore, type OperationStore } from './store.js';

/** Formats an index so that text order equals numeric order. */
const sortable = (index: number): string => String(index).padStart(16, '0');

/** A suffix that sorts after every name in a folder, for range queries. */
export const END = '~';

/** The store name of the state header of the latest checkpoint, from which a restart replays the log. */
export const APPLIED = 'meta/applied';
/** The name of the last stable checkpoint's header and proof. */
const ANCHOR = 'meta/anchor';
/** The name of the id of the consortium that owns the store. */
export const CONSORTIUM = 'meta/consortium';
/** The place of a tree node in the store. */
export interface NodeAddress {
  /** The index of the checkpoint that wrote the node. */
  readonly index: number;
  /** The node's number among those of that checkpoint. Ascending names let the store append its rows. */
  readonly serial: number;
}

export const addressCodec = struct<NodeAddress>({ index: varint, serial: varint });

/** Names a tree node. */
export const nodeName = ({ index, serial }: NodeAddress): string =>
  `node/${sortable(index)}/${serial.toString(36).padStart(6, '0')}`;
/** Names the header of a retained checkpoint. */
export const checkpointName = (index: number): string => `checkpoint/${sortable(index)}`;
/** Names the audit record of an entry. */
export const auditName = (index: number): string => `audit/${sortable(index)}`;
/**
 * Names the marker of a gap in the audit log, left by a state transfer that skipped the entries up to
 * `index`. It holds the hash chain's head after the gap.
 */
export const gapName = (index: number): string => `gap/${sortable(index)}`;
/** Names the list of tree nodes that became unused with the checkpoint at `index`. */
export const garbageName = (index: number): string => `garbage/${sortable(index)}`;

/** Encodes the list that is stored under a {@link garbageName}. */
export const garbageCodec = list(addressCodec, 1 << 30, 'addresses');

/**
 * A summary of a replica's state at a checkpoint. It is equal at all replicas that have executed the same
 * entries.
 */
export type StateHeader = Decoded<typeof headerCodec>;

export const headerCodec = struct({
  /** The index of the last executed entry. */
  index: u53,
  /** The number of operations ordered so far, whatever their outcome. */
  operations: u53,
  /** The root digest of the state tree. */
  state: fixed(32, 'state'),
  /** The head of the audit log. */
  audit: fixed(32, 'audit'),
  /** The id of the next manifest if this entry closed the log, otherwise null. */
  successor: nullable(fixed(32, 'successor')),
});

/** Returns the 32-byte checkpoint root, which commits to the index, the state and the audit log. */
export const headerRoot = (header: StateHeader): Uint8Array =>
  hash('state', Uint8Array.of(2), encode(headerCodec, header));

/** A header, with the address of its tree's root node. */
export type StoredHeader = Decoded<typeof storedHeaderCodec>;

export const storedHeaderCodec = struct({
  header: headerCodec,
  address: addressCodec,
});

/** Reads the header that is stored under a name, or returns null. */
export function readHeader(store: OperationStore, name: string): StoredHeader | null {
  const stored = store.get(name);
  return stored && decodeFromStore(storedHeaderCodec, name, stored);
}

/** A stable checkpoint's header and proof. It authenticates the head of an exported audit log. */
export type AuditAnchor = Decoded<typeof anchorCodec>;

export const anchorCodec = struct({
  /** The summary of the state at the checkpoint. */
  header: headerCodec,
  /** The engine's proof that the checkpoint is stable. */
  proof: bytes(MAX_MESSAGE, 'proof'),
});

/** Converts an anchor into the engine's form of a checkpoint. */
export const checkpointOf = ({ header, proof }: AuditAnchor): Checkpoint => ({
  index: header.index,
  root: headerRoot(header),
  proof,
});

/** Reads the latest anchor from a store, or returns null. */
export function anchorOf(store: OperationStore): AuditAnchor | null {
  const stored = store.get(ANCHOR);
  return stored && decodeFromStore(anchorCodec, ANCHOR, stored);
}

/**
 * Adds a stable checkpoint's anchor to a transaction. If the store lacks that state, the earlier anchor
 * stays.
 */
export function storeAnchor(
  store: OperationStore,
  { index, root, proof }: Checkpoint,
  changes: Map<string, Uint8Array | null>,
): void {
  const header = readHeader(store, checkpointName(index))?.header;
  if (header && equalBytes(headerRoot(header), root)) {
    changes.set(ANCHOR, encode(anchorCodec, { header, proof }));
  }
}
