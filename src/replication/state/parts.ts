import { encode } from '../../crypto/encoding/encoding.js';
import { headerCodec, type StoredHeader } from './header.js';
import { encodeNode, type NodeLink } from './node.js';
import type { OperationStore } from './store.js';
import { StateTree } from './tree.js';

/** The position that addresses a checkpoint's header. All others are tree positions in hexadecimal. */
export const HEADER_POSITION = 'header';

/**
 * The size at which a response is cut off. One more part may add half a megabyte, which still fits in a
 * message.
 */
const RESPONSE_BYTES = 1 << 20;

/**
 * Reads the parts of a stored state in the order of `positions`. Stops at the size limit, or at a position
 * that does not exist.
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

/**
 * Returns whether a response is as long as an honest one from {@link readSnapshotParts}, in parts or in
 * bytes.
 */
export const isFullAnswer = (parts: readonly Uint8Array[], positions: readonly string[]): boolean =>
  parts.length >= positions.length || parts.reduce((sum, { length }) => sum + length, 0) >= RESPONSE_BYTES;

function nodeAt(tree: StateTree, position: string): Uint8Array | null {
  // A position becomes part of a store name. If a peer could spell it differently, the lookup would fail and
  // look like corruption.
  if (!/^[0-9a-f]*$/.test(position)) return null;
  let link: NodeLink | null = tree.top;
  for (let depth = 0; depth < position.length; depth++) {
    const node = tree.read(link, position.slice(0, depth));
    link = (node.type === 'inner' && node.children[Number.parseInt(position[depth]!, 16)]) || null;
    if (!link) return null;
  }
  return encodeNode(tree.read(link, position));
}
