import { RoundRobinQueue } from '../consortium/machine/round-robin-queue.js';

/**
 * The maximum number of bytes queued for one peer. The longest valid message, a draft with a full conflict
 * table and all symbols, has 96 MiB, so any valid message fits into an empty queue with room to spare.
 */
export const MAX_QUEUED_BYTES = 1 << 27;
/** The bytes charged for each message on top of its length, so that empty messages are not free. */
export const MESSAGE_COST = 1 << 12;
/** The number of waiting peers beyond which a batch does not grow. */
const MAX_BATCH_PEERS = 8;

/** The limits of an {@link Inbox} that depend on its machine. */
export interface InboxLimits {
  /** The most inputs in one batch. With 1, each input's effects are carried out before the next step. */
  readonly batchInputs: number;
  /**
   * The most messages in a batch for each waiting peer. It bounds the time for which a flooding peer delays
   * timers and the other peers.
   */
  readonly batchMessagesPerPeer: number;
}

const DEFAULT_LIMITS: InboxLimits = {
  batchInputs: Infinity,
  batchMessagesPerPeer: 8,
};

/**
 * Queues a peer's message. A message from an unknown index is dropped.
 * @returns `full` for the first message dropped since the peer's queue was last empty, `dropped` for later
 * ones
 */
export type Receiver = (from: number, bytes: Uint8Array) => 'taken' | 'full' | 'dropped';

interface Peer {
  /** The key of the peer's queue. */
  readonly queue: number;
  /** The bytes charged for its queued messages. */
  cost: number;
  /** Whether its queue has overflowed since it was last empty. */
  overflowed: boolean;
}

/**
 * The queue of inputs for a state machine. Local inputs (from callers, timers and slow work) are trusted and
 * go first. Messages wait in one bounded queue for each peer, served round-robin, so a flooding peer mostly
 * delays itself. Messages that do not fit into their queue are dropped.
 */
export class Inbox<Input> {
  readonly #limits: InboxLimits;
  readonly #local: Input[] = [];
  readonly #messages = new RoundRobinQueue<{ peer: Peer; cost: number; input: Input }>();
  #queues = 0;

  constructor(limits: Partial<InboxLimits> = {}) {
    this.#limits = { ...DEFAULT_LIMITS, ...limits };
  }

  get isEmpty(): boolean {
    return this.#local.length === 0 && this.#messages.isEmpty;
  }

  /** The local inputs that wait, oldest first. */
  get local(): readonly Input[] {
    return this.#local;
  }

  /** Queues a local input. */
  add(input: Input): void {
    this.#local.push(input);
  }

  /** Removes a local input, if it still waits. */
  remove(input: Input): void {
    const index = this.#local.indexOf(input);
    if (index >= 0) this.#local.splice(index, 1);
  }

  /**
   * Creates a queue for each of `size` peers. The links under each manifest need their own, because one index
   * may name a Byzantine bank under one manifest and an honest bank under the next.
   * @param maxQueued the most messages that are queued for one peer, within {@link MAX_QUEUED_BYTES}
   */
  connect(size: number, inputOf: (from: number, bytes: Uint8Array) => Input, maxQueued = Infinity): Receiver {
    const peers = Array.from(
      { length: size },
      (): Peer => ({ queue: this.#queues++, cost: 0, overflowed: false }),
    );
    return (from, bytes) => {
      const peer = peers[from];
      if (!peer) return 'dropped';
      const cost = bytes.length + MESSAGE_COST;
      const hasTooMany = this.#messages.lengthOf(peer.queue) >= maxQueued;
      if (hasTooMany || peer.cost + cost > MAX_QUEUED_BYTES) {
        const isFirst = !peer.overflowed;
        peer.overflowed = true;
        return isFirst ? 'full' : 'dropped';
      }
      peer.cost += cost;
      this.#messages.add(peer.queue, { peer, cost, input: inputOf(from, bytes) });
      return 'taken';
    };
  }

  /** Removes and returns the next batch: local inputs, then messages round-robin by peer. */
  take(): Input[] {
    const { batchInputs, batchMessagesPerPeer } = this.#limits;
    const batch = this.#local.splice(0, batchInputs);
    const messages = batchMessagesPerPeer * Math.min(MAX_BATCH_PEERS, this.#messages.waitingBanks);
    const limit = Math.min(batchInputs, batch.length + messages);
    while (batch.length < limit && !this.#messages.isEmpty) {
      const { peer, cost, input } = this.#messages.take();
      peer.cost -= cost;
      if (peer.cost === 0) peer.overflowed = false;
      batch.push(input);
    }
    return batch;
  }

  /** Drops all queued inputs, and returns the local ones. */
  clear(): Input[] {
    const local = this.#local.splice(0);
    while (!this.isEmpty) this.take();
    return local;
  }
}
