/** Runs asynchronous tasks one at a time, in the order in which they were added. */
export class SerialQueue {
  #last: Promise<void> = Promise.resolve();

  /** Runs a task once all earlier ones have ended, even if they failed. Returns its result. */
  run<T>(task: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    // The promise that is kept must not hold the result, which may be large.
    const ignore = (): void => {};
    this.#last = result.then(ignore, ignore);
    return result;
  }

  /** Waits until the tasks added so far have ended. Never rejects. */
  settled(): Promise<void> {
    return this.#last;
  }
}
