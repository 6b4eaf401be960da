import { MAX_MESSAGE } from '../engine/engine.js';
import type { HeightMessage } from './messages.js';

/** Messages that are held of one replica. */
export const MAX_BUFFERED = 16;

/** A message, who sent it, and its length in bytes. */
export interface ReceivedMessage {
  readonly from: number;
  readonly message: HeightMessage;
  readonly size: number;
}

/** Messages that have overtaken the end of the height or view before. The latest of each sender are held; what is lost is said again. */
export class FutureMessageBuffer {
  readonly #held = new Map<number, ReceivedMessage[]>();

  /** Returns whether there was room without dropping an older one. */
  add(received: ReceivedMessage): boolean {
    const held = this.#held.get(received.from) ?? [];
    this.#held.set(received.from, held);
    const count = held.push(received);
    while (held.length > MAX_BUFFERED || held.reduce((sum, { size }) => sum + size, 0) > MAX_MESSAGE)
      held.shift();
    return held.length === count;
  }

  /** All that are held; none is afterwards. */
  take(): ReceivedMessage[] {
    const all = [...this.#held.values()].flat();
    this.#held.clear();
    return all;
  }
}
