import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, encode, struct } from '../../crypto/encoding/encoding.js';
import { type Checkpoint, MAX_MESSAGE } from '../engine/engine.js';
import { headerCodec, headerRoot, type StateHeader, storedHeaderCodec } from './header.js';
import { ANCHOR, checkpointName } from './names.js';
import type { OperationStore } from './store.js';
import { decodeFromStore } from './store-error.js';

/** A stable checkpoint's header and proof. It authenticates the head of an exported audit log. */
export interface AuditAnchor {
  readonly header: StateHeader;
  readonly proof: Uint8Array;
}

export const anchorCodec: Codec<AuditAnchor> = struct<AuditAnchor>({
  header: headerCodec,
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
  const stored = store.get(checkpointName(index));
  const header = stored && decodeFromStore(storedHeaderCodec, checkpointName(index), stored).header;
  if (header && equalBytes(headerRoot(header), root))
    changes.set(ANCHOR, encode(anchorCodec, { header, proof }));
}
