interface Entry<T> {
  readonly item: T;
  next: Entry<T> | null;
}

/**
 * One queue for each bank, served round-robin, so that a bank with many items delays the others by only one
 * item at a time.
 */
export class RoundRobinQueue<T> {
  /** A linked list for each bank that has items. The map's order is the order in which banks are served. */
  readonly #queues = new Map<number, { head: Entry<T>; tail: Entry<T>; length: number }>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** The number of banks that have items. */
  get waitingBanks(): number {
    return this.#queues.size;
  }

  lengthOf(bank: number): number {
    return this.#queues.get(bank)?.length ?? 0;
  }

  add(bank: number, item: T): void {
    const entry = { item, next: null };
    const queue = this.#queues.get(bank);
    if (queue) queue.tail.next = entry;
    this.#queues.set(bank, { head: queue?.head ?? entry, tail: entry, length: this.lengthOf(bank) + 1 });
  }

  /** Removes and returns the next item. The queue must not be empty. */
  take(): T {
    const [bank, { head, tail, length }] = this.#queues.entries().next().value!;
    this.#queues.delete(bank);
    if (head.next) this.#queues.set(bank, { head: head.next, tail, length: length - 1 });
    return head.item;
  }
}
