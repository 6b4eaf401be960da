/**
 * Serves and installs snapshots for state transfer. A snapshot is a checkpoint's header and the nodes of its
 * tree. Each is one *part*, addressed by its *position*: the slots on the path to it, as digits in base 17.
 */

import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../../errors/error.js';
import type { Checkpoint } from '../engine/engine.js';
import {
  APPLIED,
  checkpointName,
  gapName,
  garbageCodec,
  garbageName,
  headerCodec,
  headerRoot,
  type NodeAddress,
  nodeName,
  type StoredHeader,
  storedHeaderCodec,
} from './layout.js';
import {
  childrenOf,
  decodeNode,
  encodeNode,
  encodeStored,
  firstKeyOf,
  type NodeLink,
  nodeDigest,
  SLOTS,
  slotOf,
} from './node.js';
import type { OperationStore } from './store.js';
import { rootOf, StateTree, type TreeRoot } from './tree.js';

/** The position that addresses a checkpoint's header. All others are positions in the tree. */
export const HEADER_POSITION = 'header';

/**
 * The size at which a response is cut off. One more part still fits in a message.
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
  const tree = new StateTree(store, rootOf(stored));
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
 * Returns whether a response is as complete as an honest one from {@link readSnapshotParts}: it covers all
 * positions, or reaches the size limit.
 */
export const isFullAnswer = (parts: readonly Uint8Array[], positions: readonly string[]): boolean =>
  parts.length >= positions.length || parts.reduce((sum, { length }) => sum + length, 0) >= RESPONSE_BYTES;

function nodeAt(tree: StateTree, position: string): Uint8Array | null {
  if (!/^[0-9a-g]*$/.test(position)) return null;
  let node = tree.read(tree.top);
  for (const digit of position) {
    const child = node.type === 'inner' && node.children[Number.parseInt(digit, SLOTS)];
    if (!child) return null;
    node = tree.read(child);
  }
  return encodeNode(node);
}

/** The most positions in one request. */
export const MAX_POSITIONS = 64;

/**
 * Builds a checkpoint's state from the local, older state and parts from peers. Only subtrees that differ are
 * requested. Each part is verified against the checkpoint's root on arrival, so a Byzantine source is caught
 * at its first false part.
 */
export class SnapshotInstaller {
  readonly #missing = new Map<string, NodeLink>();
  /** The latest local checkpoint's tree, or null if there is none. */
  readonly #own: StateTree | null;
  /** The store names of the roots of the local subtrees that the new state uses. */
  readonly #reused = new Set<string>();
  #serial = 0;
  #stored: StoredHeader | null = null;
  /** The positions in the latest request. Parts arrive in this order. */
  #requested: readonly string[] = [HEADER_POSITION];

  /** @param own the root of the latest local checkpoint, or null */
  constructor(
    private readonly store: OperationStore,
    own: TreeRoot | null,
    readonly checkpoint: Checkpoint,
  ) {
    this.#own = own && new StateTree(store, own);
  }

  /** The positions to request next. Empty once the state is complete. */
  get positions(): readonly string[] {
    return this.#requested;
  }

  /**
   * Verifies and stores the parts for a prefix of {@link positions}.
   * @returns the position of the first part that does not match the checkpoint's root, or null
   */
  install(parts: readonly Uint8Array[]): string | null {
    const changes = new Map<string, Uint8Array | null>();
    const asked = this.#requested;
    const bad = asked
      .slice(0, parts.length)
      .find((position, i) => !this.#installPart(position, parts[i]!, changes));
    this.store.transact(changes);
    // Requesting the newest positions first makes the traversal depth first, which keeps the set of missing
    // nodes small.
    this.#requested = this.#stored
      ? [...this.#missing.keys()].slice(-MAX_POSITIONS).reverse()
      : [HEADER_POSITION];
    return bad ?? null;
  }

  /**
   * Adds to a transaction the changes that switch the store to the new state. Call it when no positions are
   * left.
   */
  finish(changes: Map<string, Uint8Array | null>): void {
    const stored = encode(storedHeaderCodec, this.#stored!);
    const { index } = this.checkpoint;
    changes.set(APPLIED, stored);
    changes.set(checkpointName(index), stored);
    changes.set(gapName(index), this.#stored!.header.audit);
    const replaced: NodeAddress[] = [];
    if (this.#own) this.#collectUnused(this.#own, this.#own.top, replaced);
    if (replaced.length > 0) changes.set(garbageName(index), encode(garbageCodec, replaced));
  }

  #installPart(position: string, part: Uint8Array, changes: Map<string, Uint8Array | null>): boolean {
    if (position === HEADER_POSITION) return this.#installHeader(part);
    const { digest, address } = this.#missing.get(position)!;
    if (!equalBytes(nodeDigest(part), digest!)) return false;
    // At least one honest replica produced the node with this digest, so it decodes.
    const node = decodeNode(part);
    if (node.type === 'inner') {
      for (const [slot, child] of node.children.entries()) {
        if (child) {
          this.#reuseOrRequest(child, position + slot.toString(SLOTS), firstKeyOf(node, slot), node.depth);
        }
      }
    }
    changes.set(nodeName(address!), encodeStored(node, part));
    this.#missing.delete(position);
    return true;
  }

  #installHeader(part: Uint8Array): boolean {
    const header = unlessRefused(() => decode(headerCodec, part));
    if (!header || !equalBytes(headerRoot(header), this.checkpoint.root)) return false;
    const top: NodeLink = { digest: header.state, address: null, node: null };
    this.#reuseOrRequest(top, '', '', -1);
    this.#stored = { header, address: top.address! };
    return true;
  }

  /**
   * Points a link at the local subtree with the same digest, if there is one, and otherwise marks it as
   * missing.
   * @param key a string with the digits that lead to the link, up to and including the one at `depth`
   */
  #reuseOrRequest(link: NodeLink, position: string, key: string, depth: number): void {
    for (let own = this.#own?.top; own;) {
      if (equalBytes(own.digest!, link.digest!)) {
        link.address = own.address;
        this.#reused.add(nodeName(own.address!));
        return;
      }
      const node = this.#own!.read(own);
      if (node.type === 'leaf' || node.depth > depth) break;
      own = node.children[slotOf(key, node.depth)] ?? undefined;
    }
    link.address = { index: this.checkpoint.index, serial: this.#serial++ };
    this.#missing.set(position, link);
  }

  /** Appends the addresses of the nodes in a local subtree that the new state does not use. */
  #collectUnused(own: StateTree, link: NodeLink, addresses: NodeAddress[]): void {
    if (this.#reused.has(nodeName(link.address!))) return;
    addresses.push(link.address!);
    for (const child of childrenOf(own.read(link))) this.#collectUnused(own, child, addresses);
  }
}
