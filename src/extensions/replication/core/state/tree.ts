/**
 * The replicated state and its storage: an ordered Merkle tree (this file and node.ts), kept in a simple
 * key-value store (store.ts, layout.ts) and transferred subtree by subtree (snapshot.ts).
 *
 * The tree is a PATRICIA trie (Morrison, 1968) whose leaves are buckets, as in a burst trie (Heinz, Zobel and
 * Williams, 2002). It has no balancing and no hashed boundaries that chosen keys could upset: a node's size
 * is bounded by its definition, and a path's length by the length of its key.
 */

import { equalBytes, equalOrAbsent } from '../../../../crypto/encoding/bytes.js';
import { partitionPoint } from '../../../../data/schema/integer.js';
import { type NodeAddress, nodeName, type StoredHeader } from './layout.js';
import {
  childrenOf,
  decodeStored,
  encodeNode,
  encodeStored,
  innerOf,
  LEAF_WEIGHT,
  leafOf,
  MAX_DEPTH,
  type NodeLink,
  nodeDigest,
  SLOTS,
  type StateItem,
  sharedDigits,
  slotOf,
  type TreeNode,
  weightOf,
} from './node.js';
import { type OperationStore, readFromStore, throwStoreCorrupt } from './store.js';

/** The root of a stored tree. */
export interface TreeRoot {
  readonly digest: Uint8Array;
  readonly address: NodeAddress;
}

/** Returns the root of a stored checkpoint's tree. */
export const rootOf = ({ header, address }: StoredHeader): TreeRoot => ({ digest: header.state, address });

/**
 * The weight of unchanged nodes in memory at which all of them are evicted. They take about five times as
 * many bytes if their values are short.
 */
const CACHE_WEIGHT = 1 << 25;

const unstored = (node: TreeNode): NodeLink => ({ digest: null, address: null, node });

/**
 * The replicated key-value state as a Merkle tree whose shape depends only on its contents. The root
 * authenticates every item, and also that no item is missing from a range. Two replicas find their
 * differences by comparing digests from the root down.
 *
 * Changes stay in memory, unhashed, until {@link StateTree.write}. Stored nodes are immutable, so earlier
 * checkpoints stay readable for as long as their nodes are kept.
 */
export class StateTree {
  #top: NodeLink;
  /** The addresses of the stored nodes that were changed or removed since the last write. */
  readonly #replaced: NodeAddress[] = [];
  #cachedWeight = 0;

  /** @param root a result of {@link StateTree.write}, or null for the empty state */
  constructor(
    private readonly store: OperationStore,
    root: TreeRoot | null,
    private readonly cacheWeight = CACHE_WEIGHT,
  ) {
    this.#top = root ? { digest: root.digest, address: root.address, node: null } : unstored(leafOf([]));
  }

  /** The link to the root node. */
  get top(): NodeLink {
    return this.#top;
  }

  /** Returns the value of a key, or null. */
  get(key: string): Uint8Array | null {
    for (let link: NodeLink | null = this.#top; link;) {
      const node = this.read(link);
      if (node.type === 'leaf') {
        const item = node.items[lowerBound(node.items, key)];
        return item?.key === key ? item.value : null;
      }
      link = node.children[slotOf(key, node.depth)]!;
    }
    return null;
  }

  /**
   * Returns up to `limit` items whose keys start with `prefix` and do not sort before `from`, in order. It
   * reads only their leaves, the paths to them, and the neighbouring path on each side.
   */
  scan(prefix: string, from: string, limit: number): StateItem[] {
    const items: StateItem[] = [];
    const accept = (item: StateItem): boolean => item.key.startsWith(prefix) && items.push(item) + 1 <= limit;
    if (limit >= 1) this.#visit(this.#top, from > prefix ? from : prefix, 0, accept);
    return items;
  }

  /**
   * Sets the value of a key. Null deletes the key. Returns the previous value. If the store fails, the tree
   * must be discarded.
   */
  set(key: string, value: Uint8Array | null): Uint8Array | null {
    const before = this.get(key);
    if (equalOrAbsent(before, value)) return before;
    const growth = weightOf(key, value) - weightOf(key, before);
    // A key that exists shares all digits with the nodes above it, so they need not be compared.
    const known = before ? MAX_DEPTH : 0;
    this.#top = this.#put(this.#top, known, key, value, growth) ?? unstored(leafOf([]));
    return before;
  }

  /**
   * Hashes the nodes that changed since the last call, and adds them to `changes` under addresses with this
   * `index`. The caller must store them before it uses the tree again.
   * @returns the new root, and the addresses of the nodes that states from `index` on no longer use
   */
  write(
    index: number,
    changes: Map<string, Uint8Array | null>,
  ): { readonly root: TreeRoot; readonly replaced: NodeAddress[] } {
    let serial = 0;
    const write = (link: NodeLink): void => {
      if (link.digest) return;
      const node = link.node!;
      for (const child of childrenOf(node)) write(child);
      const encoded = encodeNode(node);
      link.digest = nodeDigest(encoded);
      link.address = { index, serial: serial++ };
      changes.set(nodeName(link.address), encodeStored(node, encoded));
      this.#cachedWeight += cacheWeightOf(node);
    };
    write(this.#top);
    const replaced = this.#replaced.splice(0);
    return { root: { digest: this.#top.digest!, address: this.#top.address! }, replaced };
  }

  /**
   * Returns the node behind a link, loading and verifying it if necessary.
   * @throws `STORE_CORRUPT` if the node is missing or does not match its digest
   */
  read(link: NodeLink): TreeNode {
    if (this.#cachedWeight > this.cacheWeight) {
      this.#cachedWeight = 0;
      evict(this.#top);
    }
    if (link.node) return link.node;
    const name = nodeName(link.address!);
    const stored = this.store.get(name) ?? throwStoreCorrupt(name, 'missing');
    const { encoded, node } = readFromStore(name, () => decodeStored(stored));
    if (!equalBytes(nodeDigest(encoded), link.digest!)) throwStoreCorrupt(name, 'altered');
    this.#cachedWeight += cacheWeightOf(node);
    link.node = node;
    return node;
  }

  /**
   * Passes a subtree's items from `from` on to `accept`, until that returns false. Returns whether to go on.
   * @param known the number of digits that `from` is known to share with the subtree's keys
   */
  #visit(link: NodeLink, from: string, known: number, accept: (item: StateItem) => boolean): boolean {
    const node = this.read(link);
    if (node.type === 'leaf') return node.items.slice(lowerBound(node.items, from)).every(accept);
    const isInside = sharedDigits(from, node.prefix, known) >= node.depth;
    if (!isInside && from > node.prefix) return true;
    const first = isInside ? slotOf(from, node.depth) : -1;
    for (let slot = Math.max(first, 0); slot < SLOTS; slot++) {
      const child = node.children[slot];
      if (child && !this.#visit(child, slot === first ? from : '', node.depth, accept)) return false;
    }
    return true;
  }

  /**
   * Returns the subtree that replaces `link` once the key has this new value, or null if it would be empty.
   * @param known the number of digits that the key is known to share with the subtree's keys
   * @param growth the change in weight
   */
  #put(
    link: NodeLink,
    known: number,
    key: string,
    value: Uint8Array | null,
    growth: number,
  ): NodeLink | null {
    const node = this.read(link);
    const shared =
      node.type === 'inner' && known < node.depth ? sharedDigits(key, node.prefix, known) : known;
    if (node.type === 'inner' && shared < node.depth) {
      // The key branches off above this node, so it is new.
      const parent = innerOf(key, shared, node.weight + growth);
      parent.children[slotOf(node.prefix, shared)] = link;
      parent.children[slotOf(key, shared)] = subtreeOf([{ key, value: value! }]);
      return unstored(parent);
    }
    this.#retire(link);
    node.weight += growth;
    if (node.type === 'leaf') {
      const { items } = node;
      const at = lowerBound(items, key);
      if (!value) items.splice(at, 1);
      else if (items[at]?.key === key) items[at] = { key: items[at].key, value };
      else items.splice(at, 0, { key, value });
      if (items.length === 0) return null;
      return node.weight > LEAF_WEIGHT ? subtreeOf(items) : link;
    }
    const slot = slotOf(key, node.depth);
    const child = node.children[slot];
    const replacement = child
      ? this.#put(child, Math.max(known, node.depth), key, value, growth)
      : subtreeOf([{ key, value: value! }]);
    node.children[slot] = replacement;
    if (node.weight <= LEAF_WEIGHT) return subtreeOf(this.#dissolve(link));
    if (replacement) return link;
    const rest = childrenOf(node);
    return rest.length === 1 ? rest[0]! : link;
  }

  /** Retires all nodes of a subtree, and returns its items. */
  #dissolve(link: NodeLink): StateItem[] {
    const node = this.read(link);
    this.#retire(link);
    return node.type === 'leaf' ? node.items : childrenOf(node).flatMap((child) => this.#dissolve(child));
  }

  /** Records that the stored copy of a loaded node is no longer part of the state. */
  #retire(link: NodeLink): void {
    if (!link.address) return;
    this.#replaced.push(link.address);
    link.address = null;
    link.digest = null;
  }
}

/** Builds the subtree that holds these sorted items. */
function subtreeOf(items: StateItem[]): NodeLink {
  const leaf = leafOf(items);
  if (items.length === 1 || leaf.weight <= LEAF_WEIGHT) return unstored(leaf);
  const { key: first } = items[0]!;
  const node = innerOf(first, sharedDigits(first, items.at(-1)!.key, 0), leaf.weight);
  const parts = Array.from({ length: SLOTS }, (): StateItem[] => []);
  for (const item of items) parts[slotOf(item.key, node.depth)]!.push(item);
  for (const [slot, part] of parts.entries()) if (part.length > 0) node.children[slot] = subtreeOf(part);
  return unstored(node);
}

/** Drops from memory all nodes of a subtree that can be read from the store again. */
function evict(link: NodeLink): void {
  if (link.address) link.node = null;
  else for (const child of childrenOf(link.node!)) evict(child);
}

const cacheWeightOf = (node: TreeNode): number => (node.type === 'leaf' ? node.weight : LEAF_WEIGHT / 2);

/** Returns the index of the first item whose key does not sort before `key`. */
const lowerBound = (items: readonly StateItem[], key: string): number =>
  partitionPoint(items, (item) => item.key < key);
