/**
 * One queue for each bank, served round-robin, so that a bank with many items delays the others by only one
 * item at a time.
 */
export class RoundRobinQueue<T> {
  readonly #queues = new Map<number, T[]>();

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  lengthOf(bank: number): number {
    return this.#queues.get(bank)?.length ?? 0;
  }

  add(bank: number, item: T): void {
    this.#queues.set(bank, [...(this.#queues.get(bank) ?? []), item]);
  }

  /** Removes and returns the next item. The queue must not be empty. */
  take(): T {
    const [bank, queue] = this.#queues.entries().next().value!;
    this.#queues.delete(bank);
    if (queue.length > 1) this.#queues.set(bank, queue.slice(1));
    return queue[0]!;
  }
}
