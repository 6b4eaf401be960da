/**
 * Serves and installs snapshots for state transfer. A snapshot is a checkpoint's header and the nodes of its
 * tree. Each is one *part*, addressed by its position.
 */

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Checkpoint } from '../engine/engine.js';
import {
  APPLIED,
  checkpointName,
  gapName,
  garbageCodec,
  garbageName,
  headerCodec,
  headerRoot,
  nodeName,
  type StoredHeader,
  storedHeaderCodec,
} from './layout.js';
import {
  decodeNode,
  encodeNode,
  encodeStored,
  type InnerNode,
  type LeafNode,
  type NodeLink,
  nodeDigest,
} from './node.js';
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
 * Returns whether a response is as complete as an honest one from {@link readSnapshotParts}: it covers all
 * positions, or reaches the size limit.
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

/** A node that has yet to be fetched: its expected digest, and the local node at the same position. */
interface MissingNode {
  readonly digest: Uint8Array;
  readonly own: NodeLink | null;
}

/** The most positions in one request. */
export const MAX_POSITIONS = 64;

/**
 * Builds a checkpoint's state from the local, older state and parts from peers. Only subtrees that differ are
 * requested. Each part is verified against the checkpoint's root on arrival, so a Byzantine source is caught
 * at its first false part.
 */
export class SnapshotInstaller {
  readonly #missing = new Map<string, MissingNode>();
  /** The store names of local nodes that the new state does not use. */
  readonly #replaced: string[] = [];
  #stored: StoredHeader | null = null;
  /** The positions in the latest request. Parts arrive in this order. */
  #requested: readonly string[] = [HEADER_POSITION];

  constructor(
    private readonly store: OperationStore,
    private readonly tree: StateTree,
    readonly checkpoint: Checkpoint,
  ) {}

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

  /** Switches the store to the new state. Call it when no positions are left. */
  finish(): void {
    const stored = encode(storedHeaderCodec, this.#stored!);
    const { index } = this.checkpoint;
    const changes = new Map([
      [APPLIED, stored],
      [checkpointName(index), stored],
      [gapName(index), this.#stored!.header.audit],
    ]);
    if (this.#replaced.length > 0) changes.set(garbageName(index), encode(garbageCodec, this.#replaced));
    this.store.transact(changes);
  }

  #installPart(position: string, part: Uint8Array, changes: Map<string, Uint8Array | null>): boolean {
    if (position === HEADER_POSITION) return this.#installHeader(part);
    const { digest, own } = this.#missing.get(position)!;
    if (!equalBytes(nodeDigest(part), digest)) return false;
    // At least one honest replica produced the node with this digest, so it decodes.
    const node = decodeNode(part);
    this.#compare(node, own, position);
    changes.set(nodeName(this.checkpoint.index, position), encodeStored(node, part));
    this.#missing.delete(position);
    return true;
  }

  #installHeader(part: Uint8Array): boolean {
    const header = unlessRefused(() => decode(headerCodec, part));
    if (!header || !equalBytes(headerRoot(header), this.checkpoint.root)) return false;
    const top: NodeLink = { digest: header.state, index: -1, node: null };
    const own = this.tree.top.digest ? this.tree.top : null;
    this.#reuseOrRequest(top, own, '');
    this.#stored = { header, rootIndex: top.index };
    return true;
  }

  /** Resolves the children of a fetched node, and collects the local nodes that it makes obsolete. */
  #compare(node: LeafNode | InnerNode, own: NodeLink | null, position: string): void {
    if (own) this.#replaced.push(nodeName(own.index, position));
    const before = own && this.tree.read(own, position);
    const children = before?.type === 'inner' ? before.children : [];
    const after = node.type === 'inner' ? node.children : [];
    for (let i = 0; i < Math.max(children.length, after.length); i++) {
      const below = position + i.toString(16);
      if (after[i]) this.#reuseOrRequest(after[i]!, children[i] ?? null, below);
      else if (children[i]) this.tree.collectNames(children[i]!, below, this.#replaced);
    }
  }

  /** Points a link at the local node if their digests match, and otherwise marks the node as missing. */
  #reuseOrRequest(link: NodeLink, own: NodeLink | null, position: string): void {
    const same = own !== null && equalBytes(own.digest!, link.digest!);
    link.index = same ? own.index : this.checkpoint.index;
    if (!same) this.#missing.set(position, { digest: link.digest!, own });
  }
}
