/** A queue for each bank, which take turns: one that brings much makes itself wait, and the others for one item at a time. */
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

  /** There has to be one. */
  take(): T {
    const [bank, queue] = this.#queues.entries().next().value!;
    this.#queues.delete(bank);
    if (queue.length > 1) this.#queues.set(bank, queue.slice(1));
    return queue[0]!;
  }
}
