interface Queued<T, Time> {
  readonly at: Time;
  readonly order: number;
  readonly event: T;
}

/**
 * A priority queue of events in virtual time, as a binary heap. Events with equal times leave in the order in
 * which they were added, so that a run is the same on every platform.
 */
export class EventQueue<T, Time extends number | bigint = number> {
  readonly #heap: Queued<T, Time>[] = [];
  #added = 0;

  /** The time of the next event, or undefined if the queue is empty. */
  get nextAt(): Time | undefined {
    return this.#heap[0]?.at;
  }

  add(at: Time, event: T): void {
    const heap = this.#heap;
    const item: Queued<T, Time> = { at, order: this.#added++, event };
    let hole = heap.length;
    heap.push(item);
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      if (!before(item, heap[parent]!)) break;
      heap[hole] = heap[parent]!;
      hole = parent;
    }
    heap[hole] = item;
  }

  /** Removes and returns the next event, or undefined if the queue is empty. */
  take(): T | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (first && last && heap.length > 0) this.#sink(last);
    return first?.event;
  }

  /** Replaces the root by `item` and sifts it down. */
  #sink(item: Queued<T, Time>): void {
    const heap = this.#heap;
    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
      if (!before(heap[child]!, item)) break;
      heap[hole] = heap[child]!;
      hole = child;
    }
    heap[hole] = item;
  }
}

function before<T>(a: Queued<T, number | bigint>, b: Queued<T, number | bigint>): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
