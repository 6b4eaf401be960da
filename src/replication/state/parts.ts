import { encode } from '../../crypto/encoding/encoding.js';
import { headerCodec, type StoredHeader } from './header.js';
import { encodeNode, type NodeLink } from './node.js';
import type { OperationStore } from './store.js';
import { StateTree } from './tree.js';

/** The place of a checkpoint's header; all others are paths in its tree, as hexadecimal digits. */
export const HEADER_POSITION = 'header';

/** Bytes of parts that go into one answer, about: a part may be half a megabyte, a message not much more than three. */
const RESPONSE_BYTES = 1 << 20;

/**
 * Parts of a stored state for a replica that lacks them, in the order of `places`; fewer when they get long. It ends before a
 * place that there is not.
 */
export function readSnapshotParts(
  store: OperationStore,
  stored: StoredHeader,
  positions: readonly string[],
): Uint8Array[] {
  const tree = new StateTree(store, { digest: stored.header.state, index: stored.rootIndex });
  const parts: Uint8Array[] = [];
  for (let i = 0, length = 0; i < positions.length && length < RESPONSE_BYTES; i++) {
    const part =
      positions[i] === HEADER_POSITION ? encode(headerCodec, stored.header) : nodeAt(tree, positions[i]!);
    if (!part) break;
    parts.push(part);
    length += part.length;
  }
  return parts;
}

/** Whether these are as many parts, or as many bytes, as {@link readSnapshotParts} gives for places that exist. */
export const isFullAnswer = (parts: readonly Uint8Array[], positions: readonly string[]): boolean =>
  parts.length >= positions.length || parts.reduce((sum, { length }) => sum + length, 0) >= RESPONSE_BYTES;

function nodeAt(tree: StateTree, position: string): Uint8Array | null {
  // A place is part of a node's name in the store: spelt otherwise by a peer, it would look like a node that was lost.
  if (!/^[0-9a-f]*$/.test(position)) return null;
  let link: NodeLink | null = tree.top;
  for (let depth = 0; depth < position.length; depth++) {
    const node = tree.read(link, position.slice(0, depth));
    link = (node.type === 'inner' && node.children[Number.parseInt(position[depth]!, 16)]) || null;
    if (!link) return null;
  }
  return encodeNode(tree.read(link, position));
}
