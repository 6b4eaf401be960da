import type { ConsensusSender } from '../../consortium/consensus/host.js';
import type { Outbox } from '../../consortium/machine/effects.js';
import type { ProtocolRules } from '../../consortium/manifest/protocol-version.js';
import { type Codec, decode, encode } from '../../crypto/encoding/encoding.js';
import type { Holding } from '../model/draft/draft.js';
import { messageCodec } from './message-codec.js';
import type { Message, ProposalNotice } from './messages.js';
import type { ResponseMeter } from './response-meter.js';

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
    private readonly outbox: Outbox<unknown>,
    private readonly meter?: ResponseMeter,
    rules?: ProtocolRules,
  ) {
    this.#codec = messageCodec(banks, rules);
  }

  /** Sends a message to one bank, which may be this one. */
  send(to: number, message: Message): void {
    if (to === this.self) this.#loopback.push(message);
    else this.outbox.send(to, this.encode(message));
  }

  /** Sends a message that a bank has requested, and counts its bytes unless that bank is this one. */
  respond(to: number, message: Message): void {
    if (to === this.self) {
      this.send(to, message);
      return;
    }
    const encoded = this.encode(message);
    this.meter?.onResponse(to, encoded.length);
    this.outbox.send(to, encoded);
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

/**
 * Sends the votes, certificates and timeouts of consensus as messages of an epoch.
 * @param lastProposal returns the last proposal that this bank saw in a view. It is attached to timeouts, so
 * that an equivocating leader is detected.
 */
export function consensusSender(
  sender: MessageSender,
  lastProposal: (view: number) => ProposalNotice | null,
): ConsensusSender<readonly Holding[]> {
  return {
    vote: (to, vote, holdings) => sender.send(to, { type: 'vote', ...vote, holdings }),
    certificate: (certificate, to) => {
      const message = { type: 'certificate', certificate } as const;
      if (to === undefined) sender.broadcast(message);
      else sender.send(to, message);
    },
    timeout: (timeout) =>
      sender.broadcast({ type: 'timeout', ...timeout, proposal: lastProposal(timeout.view) }),
  };
}
