import { MAX_MESSAGE } from '../engine/engine.js';
import type { HeightMessage } from './messages.js';

/** The most future messages that are buffered per peer. */
export const MAX_BUFFERED = 16;

/** A decoded message with its sender and its encoded length in bytes. */
export interface ReceivedMessage {
  readonly from: number;
  readonly message: HeightMessage;
  readonly size: number;
}

/**
 * Buffers messages for a later height or round. It keeps each sender's latest; dropped ones will be
 * retransmitted.
 */
export class FutureMessageBuffer {
  readonly #held = new Map<number, ReceivedMessage[]>();

  /** Adds a message. Returns false if an older one had to be dropped. */
  add(received: ReceivedMessage): boolean {
    const held = this.#held.get(received.from) ?? [];
    this.#held.set(received.from, held);
    const count = held.push(received);
    while (held.length > MAX_BUFFERED || held.reduce((sum, { size }) => sum + size, 0) > MAX_MESSAGE)
      held.shift();
    return held.length === count;
  }

  /** Removes and returns all buffered messages. */
  take(): ReceivedMessage[] {
    const all = [...this.#held.values()].flat();
    this.#held.clear();
    return all;
  }
}
