import { toHex, utf8 } from '../../../../crypto/encoding/bytes.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { Allowances } from '../engine/allowances.js';
import type { LogEffects, LogMessage } from './messages.js';

type SnapshotRequest = Extract<LogMessage, { readonly type: 'ask' }>;

/** The requests and bytes that one peer is served per tick. The bytes may be exceeded by one response. */
export const SNAPSHOT_ALLOWANCES = { reads: 32, bytes: 8 << 20 };
/**
 * The tree nodes that the store may load for one peer per tick. A bank can choose keys that make paths
 * hundreds of nodes long, so one request may need several times as many. The excess is carried over to the
 * following ticks.
 */
export const NODES_PER_TICK = 8192;
/** The most entries by which a pinned checkpoint may trail the stable one. */
const MAX_BEHIND = 100_000;
/** A pin ends once its reader has read nothing new for this many ticks. */
export const PIN_TICKS = 20;
/** The most requests that are remembered for one reader. A reader that needs more loses its pin. */
const MAX_REMEMBERED = 1 << 16;

/** A peer that downloads a checkpoint. */
interface Reader {
  readonly index: number;
  /**
   * A short digest of the first position of each request that was served. An honest reader does not repeat
   * one.
   */
  readonly served: Set<string>;
  ticksLeft: number;
}

/**
 * Serves the states of checkpoints to peers, within an allowance for each. It also *pins* a checkpoint, which
 * keeps it from being deleted, while a peer makes progress in downloading it. Under load the next checkpoint
 * is stable before a large state is transferred, so without pins no such transfer would complete.
 */
export class SnapshotServer {
  /** The indexes of the checkpoints in the store. */
  readonly #kept = new Set<number>();
  readonly #readers = new Map<number, Reader>();
  /** The request of each peer that the store is working on. */
  readonly #reading = new Map<number, SnapshotRequest>();
  /** The latest request of each peer that has to wait for the store or for the next tick. */
  readonly #deferred = new Map<number, SnapshotRequest>();
  readonly #allowances = new Allowances(SNAPSHOT_ALLOWANCES);
  /** The nodes that were loaded for each peer, less {@link NODES_PER_TICK} for each tick since. */
  readonly #loadedNodes = new Map<number, number>();

  constructor(private readonly effects: Pick<LogEffects, 'task' | 'send'>) {}

  /** Records that the store has a checkpoint. */
  onCheckpoint(index: number): void {
    this.#kept.add(index);
  }

  /**
   * Handles a peer's request. One that exceeds the allowance is deferred, so an honest reader only slows
   * down.
   */
  onRequest(from: number, request: SnapshotRequest): void {
    this.#deferred.set(from, request);
    this.#serve(from);
  }

  /** Sends the parts that the store has read for a peer. */
  onRead(to: number, parts: readonly Uint8Array[] | null): void {
    const request = this.#reading.get(to)!;
    this.#reading.delete(to);
    this.effects.send(to, { type: 'parts', requestId: request.requestId, parts });
    const bytes = (parts ?? []).reduce((sum, { length }) => sum + length, 0);
    this.#allowances.spend(to, 'bytes', bytes);
    if (bytes > 0) this.#renewPin(to, request);
    this.#serve(to);
  }

  /** Renews the allowances, and lets the pins of idle readers run out. */
  tick(): void {
    this.#allowances.renew();
    for (const [peer, nodes] of this.#loadedNodes) {
      this.#loadedNodes.set(peer, Math.max(0, nodes - NODES_PER_TICK));
    }
    for (const reader of this.#readers.values()) reader.ticksLeft--;
    for (const peer of [...this.#deferred.keys()]) this.#serve(peer);
  }

  /**
   * Returns the index of the oldest checkpoint to keep, given the stable one, and forgets those before it.
   */
  release(stable: number): number {
    let oldest = stable;
    for (const { index, ticksLeft } of this.#readers.values()) {
      if (ticksLeft > 0 && this.#kept.has(index) && index >= stable - MAX_BEHIND) {
        oldest = Math.min(oldest, index);
      }
    }
    for (const index of this.#kept) if (index < oldest) this.#kept.delete(index);
    return oldest;
  }

  #serve(peer: number): void {
    const request = this.#deferred.get(peer);
    if (!request || this.#reading.has(peer)) return;
    const loadedNodes = this.#loadedNodes.get(peer) ?? 0;
    if (loadedNodes >= NODES_PER_TICK) return;
    if (this.#allowances.isExhausted(peer, 'bytes') || !this.#allowances.spend(peer, 'reads')) return;
    this.#deferred.delete(peer);
    const { requestId, index, positions } = request;
    // A request that repeats positions could draw a response far larger than the state.
    if (!this.#kept.has(index) || new Set(positions).size < positions.length) {
      this.effects.send(peer, { type: 'parts', requestId, parts: null });
      return;
    }
    // A pin only ever moves to a later checkpoint, so a peer cannot renew one by switching back and forth.
    if (index > (this.#readers.get(peer)?.index ?? 0)) {
      this.#readers.set(peer, { index, served: new Set(), ticksLeft: PIN_TICKS });
    }
    this.#reading.set(peer, request);
    this.#loadedNodes.set(peer, loadedNodes + countPathNodes(positions));
    this.effects.task({ type: 'read', to: peer, requestId, index, positions });
  }

  /** Renews a reader's pin if the request that was served is new. */
  #renewPin(peer: number, { index, positions }: SnapshotRequest): void {
    const reader = this.#readers.get(peer)!;
    const digest = toHex(hash('replication', utf8(positions[0]!)).subarray(0, 8));
    if (reader.index !== index || reader.served.has(digest) || reader.served.size >= MAX_REMEMBERED) return;
    reader.served.add(digest);
    reader.ticksLeft = PIN_TICKS;
  }
}

/** Returns the number of distinct nodes on the paths from the root to these positions. */
function countPathNodes(positions: readonly string[]): number {
  let nodes = 1;
  let previous = '';
  for (const position of positions.toSorted()) {
    let shared = 0;
    while (shared < previous.length && previous[shared] === position[shared]) shared++;
    nodes += position.length - shared;
    previous = position;
  }
  return nodes;
}
