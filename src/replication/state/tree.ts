/**
 * The replicated state and its storage: a copy-on-write Merkle trie over hashed keys (this file and node.ts),
 * kept in a simple key-value store (store.ts, layout.ts) and transferred subtree by subtree (snapshot.ts). A
 * node's *position* is the path to it, in hexadecimal digits.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { nodeName } from './layout.js';
import {
  decodeStored,
  encodeNode,
  encodeStored,
  FANOUT,
  type InnerNode,
  LEAF_ITEMS,
  type LeafNode,
  type NodeLink,
  nibble,
  nodeDigest,
  pathOf,
  type StateItem,
} from './node.js';
import type { OperationStore } from './store.js';
import { storeCorrupt } from './store.js';

/** The root of a stored tree: its digest, and the index of the entry that wrote it. */
export interface TreeRoot {
  readonly digest: Uint8Array;
  readonly index: number;
}

/** The approximate number of nodes in memory at which the whole cache is dropped. */
const MAX_CACHED_NODES = 1 << 16;

const MAX_CACHED_PATHS = 1 << 12;

const emptyLink = (): NodeLink => ({ digest: null, index: -1, node: { type: 'leaf', items: [] } });

/**
 * The replicated key-value state as a Merkle trie whose shape depends only on its contents. The root
 * authenticates every part, and two replicas find their differences by comparing digests from the root down.
 *
 * Stored nodes are immutable. An entry writes the nodes that it changes under its own index, so earlier
 * checkpoints stay readable for as long as their nodes are kept.
 */
export class StateTree {
  #top: NodeLink;
  /** The root as of the last write. */
  #stored: NodeLink | null;
  #loaded = 0;
  readonly #paths = new Map<string, Uint8Array>();

  /** @param root a result of {@link StateTree.write}, or null for the empty state */
  constructor(
    private readonly store: OperationStore,
    root: TreeRoot | null,
  ) {
    this.#stored = root && { ...root, node: null };
    this.#top = this.#stored ?? emptyLink();
  }

  /** Returns the value of a key, or null. */
  get(key: string): Uint8Array | null {
    const path = this.#pathOf(key);
    let link: NodeLink | null = this.#top;
    for (let depth = 0, position = ''; link; depth++) {
      const node = this.read(link, position);
      if (node.type === 'leaf') return node.items.find((item) => item.key === key)?.value ?? null;
      const next = nibble(path, depth);
      link = node.children[next]!;
      position += next.toString(16);
    }
    return null;
  }

  /** Sets the value of a key. Null deletes the key. */
  set(key: string, value: Uint8Array | null): void {
    this.#top = this.#put(this.#top, '', this.#pathOf(key), key, value) ?? emptyLink();
  }

  /**
   * Adds the nodes that changed since the last call to `changes`, named by `index`.
   * @returns the new root, and the names of the nodes that states from `index` on no longer use
   */
  write(index: number, changes: Map<string, Uint8Array | null>): { root: TreeRoot; replaced: string[] } {
    const replaced: string[] = [];
    if (this.#stored) this.#collectReplaced(this.#stored, this.#top, '', replaced);
    this.#write(this.#top, '', index, changes);
    const root = { digest: this.#top.digest!, index: this.#top.index };
    if (this.#loaded > MAX_CACHED_NODES) {
      this.#loaded = 0;
      this.#top = { ...root, node: null };
    }
    this.#stored = this.#top;
    return { root, replaced };
  }

  /** The link to the root node. */
  get top(): NodeLink {
    return this.#top;
  }

  /**
   * Returns the node behind the link at `position`, loading and verifying it if necessary.
   * @throws `STORE_CORRUPT` if the node is missing or does not match its digest
   */
  read(link: NodeLink, position: string): LeafNode | InnerNode {
    if (link.node) return link.node;
    const name = nodeName(link.index, position);
    const stored = this.store.get(name) ?? storeCorrupt(name, 'missing');
    try {
      const { encoded, node } = decodeStored(stored);
      if (!equalBytes(nodeDigest(encoded), link.digest!)) storeCorrupt(name, 'altered');
      link.node = node;
    } catch (error) {
      if (!isConcordatError(error) || error.code === 'STORE_CORRUPT') throw error;
      storeCorrupt(name, error.code);
    }
    this.#loaded++;
    return link.node!;
  }

  /** Appends the store names of all nodes in a subtree to `names`. */
  collectNames(link: NodeLink, position: string, names: string[]): void {
    if (link.index < 0) return;
    names.push(nodeName(link.index, position));
    const node = this.read(link, position);
    if (node.type === 'leaf') return;
    for (const [i, child] of node.children.entries())
      if (child) this.collectNames(child, position + i.toString(16), names);
  }

  /**
   * Returns a key's path from a cache, because the same keys recur: accounts, and the slots of batch results.
   */
  #pathOf(key: string): Uint8Array {
    const known = this.#paths.get(key);
    if (known) return known;
    if (this.#paths.size >= MAX_CACHED_PATHS) this.#paths.clear();
    const path = pathOf(key);
    this.#paths.set(key, path);
    return path;
  }

  /** Returns the subtree that replaces `link` once the key has this value, or null if it would be empty. */
  #put(
    link: NodeLink,
    position: string,
    path: Uint8Array,
    key: string,
    value: Uint8Array | null,
  ): NodeLink | null {
    const node = this.read(link, position);
    if (node.type === 'leaf') {
      const items = withItem(node.items, key, value);
      if (items === node.items) return link;
      return items.length === 0 ? null : this.#buildSubtree(items, position.length);
    }
    const at = nibble(path, position.length);
    const before = node.children[at]!;
    const after = before
      ? this.#put(before, position + at.toString(16), path, key, value)
      : value && this.#buildSubtree([{ key, value }], position.length + 1);
    if (after === before) return link;
    const children = node.children.with(at, after);
    const count =
      node.count +
      this.#count(after, position + at.toString(16)) -
      this.#count(before, position + at.toString(16));
    if (count > LEAF_ITEMS) return this.#link({ type: 'inner', count, children });
    const items = children.flatMap((child, i) =>
      child ? this.#items(child, position + i.toString(16)) : [],
    );
    return this.#buildSubtree(items.sort(byKey), position.length);
  }

  /** Builds the subtree that holds these items at this depth. */
  #buildSubtree(items: readonly StateItem[], depth: number): NodeLink {
    if (items.length <= LEAF_ITEMS) return this.#link({ type: 'leaf', items });
    const parts = Array.from({ length: FANOUT }, (): StateItem[] => []);
    for (const item of items) parts[nibble(this.#pathOf(item.key), depth)]!.push(item);
    const children = parts.map((part) => (part.length > 0 ? this.#buildSubtree(part, depth + 1) : null));
    return this.#link({ type: 'inner', count: items.length, children });
  }

  #link(node: LeafNode | InnerNode): NodeLink {
    this.#loaded++;
    return { digest: null, index: -1, node };
  }

  #count(link: NodeLink | null, position: string): number {
    if (!link) return 0;
    const node = this.read(link, position);
    return node.type === 'leaf' ? node.items.length : node.count;
  }

  #items(link: NodeLink, position: string): readonly StateItem[] {
    const node = this.read(link, position);
    if (node.type === 'leaf') return node.items;
    return node.children.flatMap((child, i) => (child ? this.#items(child, position + i.toString(16)) : []));
  }

  #write(link: NodeLink, position: string, index: number, changes: Map<string, Uint8Array | null>): void {
    if (link.digest) return;
    const node = link.node!;
    if (node.type === 'inner')
      for (const [i, child] of node.children.entries())
        if (child) this.#write(child, position + i.toString(16), index, changes);
    const encoded = encodeNode(node);
    link.digest = nodeDigest(encoded);
    link.index = index;
    changes.set(nodeName(index, position), encodeStored(node, encoded));
  }

  /** Appends the store names of the nodes under `before` that its replacement `after` no longer uses. */
  #collectReplaced(before: NodeLink, after: NodeLink | null, position: string, names: string[]): void {
    if (before === after) return;
    const node = this.read(before, position);
    names.push(nodeName(before.index, position));
    if (node.type === 'leaf') return;
    const now = after?.node?.type === 'inner' ? after.node.children : null;
    for (const [i, child] of node.children.entries())
      if (child) this.#collectReplaced(child, now?.[i] ?? null, position + i.toString(16), names);
  }
}

const byKey = (a: StateItem, b: StateItem): number => (a.key < b.key ? -1 : 1);

/** Returns the items with one key set or removed, or the same array if nothing changes. */
function withItem(items: readonly StateItem[], key: string, value: Uint8Array | null): readonly StateItem[] {
  const at = items.findIndex((item) => item.key >= key);
  const position = at < 0 ? items.length : at;
  const found = items[position]?.key === key ? items[position] : undefined;
  if (found ? value !== null && equalBytes(found.value, value) : value === null) return items;
  return items.toSpliced(position, found ? 1 : 0, ...(value === null ? [] : [{ key, value }]));
}
