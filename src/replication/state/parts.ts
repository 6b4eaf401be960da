import { encode } from '../../crypto/encoding/encoding.js';
import { headerCodec, type StoredHeader } from './header.js';
import { encodeNode, type Link } from './node.js';
import type { OperationStore } from './store.js';
import { StateTree } from './tree.js';

/** The place of a checkpoint's header; all others are paths in its tree, as hexadecimal digits. */
export const HEADER_PLACE = 'header';

/** Bytes of parts that go into one answer, about: a part may be half a megabyte, a message not much more than three. */
const ENOUGH = 1 << 20;

/**
 * Parts of a stored state for a replica that lacks them, in the order of `places`; fewer when they get long. It ends before a
 * place that there is not.
 */
export function partsOf(
  store: OperationStore,
  stored: StoredHeader,
  places: readonly string[],
): Uint8Array[] {
  const tree = new StateTree(store, { digest: stored.header.state, index: stored.top });
  const parts: Uint8Array[] = [];
  for (let i = 0, length = 0; i < places.length && length < ENOUGH; i++) {
    const part = places[i] === HEADER_PLACE ? encode(headerCodec, stored.header) : nodeAt(tree, places[i]!);
    if (!part) break;
    parts.push(part);
    length += part.length;
  }
  return parts;
}

/** Whether these are as many parts, or as many bytes, as {@link partsOf} gives for places that exist. */
export const isFullAnswer = (parts: readonly Uint8Array[], places: readonly string[]): boolean =>
  parts.length >= places.length || parts.reduce((sum, { length }) => sum + length, 0) >= ENOUGH;

function nodeAt(tree: StateTree, place: string): Uint8Array | null {
  // A place is part of a node's name in the store: spelt otherwise by a peer, it would look like a node that was lost.
  if (!/^[0-9a-f]*$/.test(place)) return null;
  let link: Link | null = tree.top;
  for (let depth = 0; depth < place.length; depth++) {
    const node = tree.read(link, place.slice(0, depth));
    link = (node.type === 'inner' && node.children[Number.parseInt(place[depth]!, 16)]) || null;
    if (!link) return null;
  }
  return encodeNode(tree.read(link, place));
}
