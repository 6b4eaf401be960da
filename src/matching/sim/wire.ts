/** The frames on a simulated link, which carries the messages of both matching and the log. */

import { joinBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { type PairMessage, pairMessageCodec } from '../core/pair/messages.js';
import { type Envelope, envelopeCodec, type PeriodMessage } from '../core/period/messages.js';

/** The first byte of a frame. */
export const CHANNELS = { matching: 0, log: 1 } as const;

/** Returns the frame of a message on a channel. */
export const frame = (channel: keyof typeof CHANNELS, message: Uint8Array): Uint8Array =>
  joinBytes([Uint8Array.of(CHANNELS[channel]), message]);

/** A message of matching, with the pair protocol's message decoded too if it holds one. */
export interface ReadMessage extends Envelope {
  readonly pair: PairMessage | null;
}

/** Reads and writes the messages of matching, for adversaries and observers. */
export class Wire {
  readonly #envelopes;

  constructor(banks: number) {
    this.#envelopes = envelopeCodec(banks);
  }

  /** Returns null for a malformed message. */
  read(bytes: Uint8Array): ReadMessage | null {
    return unlessRefused(() => {
      const { period, message } = decode(this.#envelopes, bytes);
      return {
        period,
        message,
        pair: message.type === 'pair' ? decode(pairMessageCodec, message.body) : null,
      };
    });
  }

  write(period: number, message: PeriodMessage): Uint8Array {
    return encode(this.#envelopes, { period, message });
  }

  writePair(period: number, message: PairMessage): Uint8Array {
    return this.write(period, { type: 'pair', body: encode(pairMessageCodec, message) });
  }

  /** Returns the kind under which a frame is counted. */
  label(framed: Uint8Array): string {
    if (framed[0] === CHANNELS.log) return 'log';
    const read = this.read(framed.subarray(1));
    if (read?.pair?.type !== 'numbered') return read?.pair?.type ?? read?.message.type ?? 'malformed';
    return ['offer', 'seed'][read.pair.index] ?? (isSignature(read.pair) ? 'signature' : 'rows');
  }
}

/** Returns whether a message looks like the signature of a result. A message of the row exchange rarely does too. */
export const isSignature = (message: PairMessage | null): boolean =>
  message?.type === 'numbered' && message.index >= 2 && message.payload.length === 64;
