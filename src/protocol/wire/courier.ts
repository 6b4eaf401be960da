import { type Codec, decode, encode } from '../../crypto/encoding/encoding.js';
import { messageCodec } from './message-codec.js';
import type { Message } from './messages.js';
import type { Outbox } from './outbox.js';

/**
 * Encodes messages and puts them into the outbox. Messages to the bank itself are queued, and delivered later
 * in the same step.
 */
export class MessageSender {
  readonly #codec: Codec<Message>;
  #loopback: Message[] = [];

  constructor(
    private readonly banks: number,
    private readonly self: number,
    private readonly outbox: Outbox,
  ) {
    this.#codec = messageCodec(banks);
  }

  /** Sends a message to one bank, which may be this one. */
  send(to: number, message: Message): void {
    if (to === this.self) this.#loopback.push(message);
    else this.outbox.send(to, this.encode(message));
  }

  /** Sends a message to every bank, including this one. */
  broadcast(message: Message): void {
    const encoded = this.encode(message);
    for (let to = 0; to < this.banks; to++) if (to !== this.self) this.outbox.send(to, encoded);
    this.#loopback.push(message);
  }

  /** Removes and returns the oldest message that this bank sent to itself. */
  nextLoopback(): Message | undefined {
    return this.#loopback.shift();
  }

  encode(message: Message): Uint8Array {
    return encode(this.#codec, message);
  }

  /** @throws an encoding error unless the bytes are exactly one message */
  decode(bytes: Uint8Array): Message {
    return decode(this.#codec, bytes);
  }
}
