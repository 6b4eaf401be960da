/**
 * Reliable, authenticated and confidential links to the other banks. Messages may be reordered, and may be
 * lost when a bank restarts. The node does not encrypt: that is the transport's job.
 */
export interface Transport {
  /**
   * Starts delivering messages. `receive` never throws, and may be called at any time.
   * @param receive its `from` must be the index of the authenticated peer, whatever the bytes claim
   */
  start(receive: (from: number, bytes: Uint8Array) => void): void | Promise<void>;
  /**
   * Sends bytes to the bank with this index, without waiting for delivery. The node keeps no copy and has no
   * backpressure, so the transport must bound what it queues for a slow peer.
   */
  send(to: number, bytes: Uint8Array): void;
  /** Stops delivering and sending. */
  stop(): void | Promise<void>;
}

/** A source of timers on a monotonic clock. The clocks of different banks need not agree. */
export interface Clock {
  /** Calls `callback` once after the delay. Returns a function that cancels the timer. */
  after(milliseconds: number, callback: () => void): () => void;
}

/** The longest delay that `setTimeout` accepts. With a longer one it fires at once. */
const MAX_TIMEOUT = 2 ** 31 - 1;

/** The timers of Node.js. They keep the process alive until the node is closed. */
export const nodeClock: Clock = {
  after(milliseconds, callback) {
    let timer: NodeJS.Timeout;
    const wait = (left: number): void => {
      if (left > MAX_TIMEOUT) timer = setTimeout(() => wait(left - MAX_TIMEOUT), MAX_TIMEOUT);
      else timer = setTimeout(callback, left);
    };
    wait(milliseconds);
    return () => clearTimeout(timer);
  },
};
