import { decodePacket, encodePacket } from '../../../../src/host/transport/pipe/packets.js';
import type { MessagePipe } from '../../../../src/host/transport/pipe/secure-transport.js';
import { Random } from '../../../../src/protocol/local/random.js';

export interface Message {
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

/** Decides what becomes of a message. Its result is the result of the pipe's `send`. */
export type Behaviour = (message: Message, broker: Broker) => unknown;

export const honest: Behaviour = ({ to, bytes }, broker) => broker.deliver(to, bytes);

/** A message broker in memory, with seeded randomness. Every subscriber of a name gets its messages. */
export class Broker {
  readonly #handlers = new Map<string, ((bytes: Uint8Array) => void)[]>();
  /** The latest messages, for replays. */
  readonly recent: Message[] = [];
  readonly random = new Random(1);

  constructor(
    public behaviour: Behaviour = honest,
    private readonly maxPieceBytes?: number,
  ) {}

  get names(): string[] {
    return [...this.#handlers.keys()];
  }

  pipe(name: string): MessagePipe {
    return {
      maxPieceBytes: this.maxPieceBytes,
      onMessage: (handler) => this.#handlers.set(name, [...(this.#handlers.get(name) ?? []), handler]),
      send: (to, bytes) => {
        const message = { from: name, to, bytes };
        if (this.recent.push(message) > 500) this.recent.shift();
        return this.behaviour(message, this);
      },
    };
  }

  deliver(to: string, bytes: Uint8Array, delayMs = 0): void {
    if (delayMs > 0) setTimeout(() => this.deliverNow(to, bytes), delayMs);
    else setImmediate(() => this.deliverNow(to, bytes));
  }

  /** Delivers a message in a buffer that is overwritten afterwards, as that of a real client may be. */
  deliverNow(to: string, bytes: Uint8Array): void {
    for (const handler of this.#handlers.get(to) ?? []) {
      const borrowed = Buffer.from(bytes);
      handler(borrowed);
      borrowed.fill(0);
    }
  }
}

/** Loses 15% of the messages, a third of them with an error. It repeats 20%, and delays each by up to 10 ms. */
export const unreliable: Behaviour = ({ to, bytes }, broker) => {
  const fate = broker.random.int(100);
  if (fate < 2) throw new Error('not connected');
  if (fate < 5) return Promise.reject(new Error('timed out'));
  if (fate >= 15) broker.deliver(to, bytes, broker.random.int(10));
  if (fate >= 80) broker.deliver(to, bytes, broker.random.int(50));
  return undefined;
};

/**
 * An unreliable broker that also does all that must not even break a connection. It reflects, cross-delivers,
 * truncates and replays messages, forges them for other connections, and lies about the pieces that are held.
 */
export const meddling: Behaviour = (message, broker) => {
  const { to, bytes } = message;
  for (const name of broker.names) if (name !== to && broker.random.int(2) === 0) broker.deliver(name, bytes);
  broker.deliver(to, bytes.subarray(0, broker.random.int(bytes.length)));
  const old = broker.recent[broker.random.int(broker.recent.length)]!;
  broker.deliver(old.to, old.bytes, broker.random.int(10));
  const packet = decodePacket(bytes)!;
  if (packet.type === 'piece') {
    const id = packet.id.with(broker.random.int(20), broker.random.int(256));
    const isOtherId = Buffer.compare(id, packet.id) !== 0;
    if (isOtherId) broker.deliver(to, encodePacket({ type: 'close', id, fromDialer: packet.fromDialer }));
    const held = new Uint8Array(8).fill(broker.random.int(256));
    const piece = { ...packet.piece, held, probe: broker.random.int(4) === 0, payload: new Uint8Array(0) };
    broker.deliver(to, encodePacket({ ...packet, piece }));
  }
  return unreliable(message, broker);
};
