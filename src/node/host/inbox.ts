import type { Input } from '../../protocol/wire/effects.js';

/** The maximum number of peer messages in one batch of steps. A batch shares one write to the log. */
const MAX_BATCH = 64;
/**
 * Limits a batch to this many messages for each waiting peer, which bounds the time for which a flooding peer
 * delays timers and the other peers.
 */
const MAX_PER_PEER = 8;
/**
 * The maximum number of bytes queued for one peer. The longest valid message, a draft with a full conflict
 * table and all symbols, has 96 MiB, so any valid message fits into an empty queue with room to spare.
 */
export const MAX_QUEUED_BYTES = 1 << 27;
/** The bytes charged for each message on top of its length, so that empty messages are not free. */
export const MESSAGE_COST = 1 << 12;

/** An input that waits to be stepped. */
export interface QueuedInput {
  readonly input: Input;
  /** Called if the bank throws on this input. Without it, the error stops the node. */
  readonly onRefused?: (error: unknown) => void;
}

/**
 * The inputs that wait to be stepped. Local inputs (from the host, timers and disk) are few and go first.
 * Messages wait in one bounded queue for each peer, served round-robin, so a flooding peer mostly delays
 * itself. Messages that do not fit into their queue are dropped.
 */
export class Inbox {
  readonly #local: QueuedInput[] = [];
  readonly #queues: Queue[];
  /** The peers with queued messages, in the order in which they are served. */
  readonly #roundRobin: number[] = [];

  /** @param banks the number of banks in the manifest */
  constructor(banks: number) {
    this.#queues = Array.from({ length: banks }, () => new Queue());
  }

  get isEmpty(): boolean {
    return this.#local.length === 0 && this.#roundRobin.length === 0;
  }

  /** Queues a local input. */
  add(queued: QueuedInput): void {
    this.#local.push(queued);
  }

  /**
   * Queues a peer's message. A message from an unknown index is dropped.
   * @returns `full` for the first message dropped since the peer's queue was last empty, `dropped` for later
   * ones
   */
  receive(from: number, bytes: Uint8Array): 'taken' | 'full' | 'dropped' {
    const queue = this.#queues[from];
    if (!queue) return 'dropped';
    if (queue.cost + bytes.length + MESSAGE_COST > MAX_QUEUED_BYTES) {
      const first = !queue.overflowed;
      queue.overflowed = true;
      return first ? 'full' : 'dropped';
    }
    if (queue.length === 0) this.#roundRobin.push(from);
    // Copies a view, which would keep the transport's whole read buffer alive.
    queue.push(bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes));
    return 'taken';
  }

  /** Removes and returns the next batch: all local inputs, then messages round-robin by peer. */
  take(): QueuedInput[] {
    const batch = this.#local.splice(0);
    for (let room = Math.min(MAX_BATCH, MAX_PER_PEER * this.#roundRobin.length); room > 0; room--) {
      const from = this.#roundRobin.shift();
      if (from === undefined) break;
      const queue = this.#queues[from]!;
      batch.push({ input: { type: 'message', from, bytes: queue.shift() } });
      if (queue.length > 0) this.#roundRobin.push(from);
    }
    return batch;
  }

  /** Drops all queued inputs. */
  clear(): void {
    this.#local.length = 0;
    this.#roundRobin.length = 0;
    for (const from of this.#queues.keys()) this.#queues[from] = new Queue();
  }
}

/** A FIFO queue of messages, with amortised constant-time removal. */
class Queue {
  overflowed = false;
  #messages: Uint8Array[] = [];
  #head = 0;
  #cost = 0;

  get length(): number {
    return this.#messages.length - this.#head;
  }

  get cost(): number {
    return this.#cost;
  }

  push(bytes: Uint8Array): void {
    this.#messages.push(bytes);
    this.#cost += bytes.length + MESSAGE_COST;
  }

  shift(): Uint8Array {
    const bytes = this.#messages[this.#head]!;
    this.#messages[this.#head++] = EMPTY;
    this.#cost -= bytes.length + MESSAGE_COST;
    if (this.length === 0) this.overflowed = false;
    if (2 * this.#head > this.#messages.length) {
      this.#messages = this.#messages.slice(this.#head);
      this.#head = 0;
    }
    return bytes;
  }
}

const EMPTY = new Uint8Array(0);
