import { type Codec, decode } from '../../crypto/encoding/encoding.js';
import { isConcordatError, unlessRefused } from '../../crypto/encoding/error.js';
import { type OprfMessageBody, oprfMessageCodec } from '../../protocol/oprf/messages.js';
import { messageCodec } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';

/**
 * Reads the messages of a consortium of so many banks. Each bytes are read once: a broadcast is the same bytes for
 * everybody, when it is sent and when it arrives.
 *
 * @returns the message in these bytes, null when they are none: an adversary may send anything
 */
export function createMessageReader(banks: number): (bytes: Uint8Array) => Message | null {
  const codec = messageCodec(banks);
  const known = new WeakMap<Uint8Array, Message | null>();
  return (bytes) => {
    let message = known.get(bytes);
    if (message === undefined) {
      message = decodeOrNull(codec, bytes);
      known.set(bytes, message);
    }
    return message;
  };
}

function decodeOrNull(codec: Codec<Message>, bytes: Uint8Array): Message | null {
  try {
    return decode(codec, bytes);
  } catch (error) {
    if (isConcordatError(error)) return null;
    throw error;
  }
}

/** What a message about tags says, whoever signed it; null for bytes that are none. */
export const oprfBodyOf = (bytes: Uint8Array): OprfMessageBody | null =>
  unlessRefused(() => decode(oprfMessageCodec, bytes).body);
