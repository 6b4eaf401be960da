import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Checkpoint } from '../engine/engine.js';
import { headerCodec, headerRoot, type StoredHeader, storedHeaderCodec } from './header.js';
import { APPLIED, checkpointName, gapName, garbageCodec, garbageName, nodeName } from './names.js';
import {
  decodeNode,
  encodeStored,
  type InnerNode,
  type LeafNode,
  type NodeLink,
  nodeDigest,
} from './node.js';
import { HEADER_POSITION } from './parts.js';
import type { OperationStore } from './store.js';
import type { StateTree } from './tree.js';

/** A node that is missing: its digest, and what this replica has in its place. */
interface MissingNode {
  readonly digest: Uint8Array;
  readonly own: NodeLink | null;
}

/** Most places that are asked for at once. */
export const MAX_POSITIONS = 64;

/**
 * Makes the state of a checkpoint out of one's own, older state and parts that others send. Every part is checked against the
 * checkpoint's root as it comes, so a liar is found at its first lie; and only what differs is asked for.
 */
export class SnapshotInstaller {
  readonly #missing = new Map<string, MissingNode>();
  /** Names of own nodes that the new state does not need. */
  readonly #replaced: string[] = [];
  #stored: StoredHeader | null = null;
  /** The places that were asked for last: parts come in their order. */
  #requested: readonly string[] = [HEADER_POSITION];

  constructor(
    private readonly store: OperationStore,
    private readonly tree: StateTree,
    readonly checkpoint: Checkpoint,
  ) {}

  /** The places of the parts to ask for next; none when the state is whole. */
  get positions(): readonly string[] {
    return this.#requested;
  }

  /**
   * Takes the parts of the first of {@link places}.
   * @returns the place of the first part that is not what the checkpoint's root says, null when all are
   */
  install(parts: readonly Uint8Array[]): string | null {
    const changes = new Map<string, Uint8Array | null>();
    const asked = this.#requested;
    const bad = asked
      .slice(0, parts.length)
      .find((position, i) => !this.#installPart(position, parts[i]!, changes));
    this.store.transact(changes);
    // The last ones first: so the tree is gone through in depth, and what is wanted stays few.
    this.#requested = this.#stored
      ? [...this.#missing.keys()].slice(-MAX_POSITIONS).reverse()
      : [HEADER_POSITION];
    return bad ?? null;
  }

  /** Puts the new state in the place of the old one. To be called when no places are left. */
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
    // What has this digest was made by replicas of which one at least is honest: it decodes.
    const node = decodeNode(part);
    this.#compare(node, own, position);
    changes.set(nodeName(this.checkpoint.index, position), encodeStored(node, part));
    this.#missing.delete(position);
    return true;
  }

  #installHeader(part: Uint8Array): boolean {
    try {
      const header = decode(headerCodec, part);
      if (!equalBytes(headerRoot(header), this.checkpoint.root)) return false;
      const top: NodeLink = { digest: header.state, index: -1, node: null };
      const own = this.tree.top.digest ? this.tree.top : null;
      this.#reuseOrRequest(top, own, '');
      this.#stored = { header, rootIndex: top.index };
      return true;
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return false;
    }
  }

  /** Finds a place for the children of a new node, and what of one's own is not needed any more. */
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

  /** One's own node where it is the same; else a new one, which is missing still. */
  #reuseOrRequest(link: NodeLink, own: NodeLink | null, position: string): void {
    const same = own !== null && equalBytes(own.digest!, link.digest!);
    link.index = same ? own.index : this.checkpoint.index;
    if (!same) this.#missing.set(position, { digest: link.digest!, own });
  }
}
