import { decode } from '../../crypto/encoding/encoding.js';
import { getOrInsert } from '../../data/maps.js';
import { unlessRefused } from '../../errors/error.js';
import { type OprfMessageBody, oprfMessageCodec } from '../../protocol/bank/oprf/messages.js';
import { messageCodec } from '../../protocol/wire/message-codec.js';
import type { Message } from '../../protocol/wire/messages.js';

/**
 * Returns a caching decoder for the messages of a consortium with `banks` banks. A broadcast shares one byte
 * array among all receivers, so it is decoded only once. The decoder returns null for malformed bytes, which
 * an adversary may send.
 */
export function createMessageReader(banks: number): (bytes: Uint8Array) => Message | null {
  const codec = messageCodec(banks);
  const known = new WeakMap<Uint8Array, Message | null>();
  return (bytes) => getOrInsert(known, bytes, () => unlessRefused(() => decode(codec, bytes)));
}

/**
 * Returns the body of an OPRF message without verifying its signature, or null if the bytes are malformed.
 */
export const oprfBodyOf = (bytes: Uint8Array): OprfMessageBody | null =>
  unlessRefused(() => decode(oprfMessageCodec, bytes).body);
