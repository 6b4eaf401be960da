// Several protocols share the links between banks. Every frame that a host hands to its transport starts with
// one byte that names the protocol, its channel. Only this file adds or removes that byte; the protocol's
// state machines never see it.

import { joinBytes } from '../../crypto/encoding/bytes.js';

/** The channels. A channel's byte is its index, so new ones go at the end. docs/guides/links.md describes each. */
export const CHANNELS = [
  'epochs',
  'oprf',
  'signer',
  'start-barrier',
  'succession',
  'cosignatures',
  'receipts',
] as const;

/** One of {@link CHANNELS}. */
export type Channel = (typeof CHANNELS)[number];

/** A frame, split into its channel and its message. */
export interface ChannelFrame {
  /** Null if the frame is empty, or its first byte names no channel. */
  readonly channel: Channel | null;
  /** A view of the bytes after the first. */
  readonly message: Uint8Array;
}

/** Puts a channel's byte in front of a message. */
export const encodeFrame = (channel: Channel, message: Uint8Array): Uint8Array =>
  joinBytes([Uint8Array.of(CHANNELS.indexOf(channel)), message]);

/** Splits a frame. Never throws. */
export const decodeFrame = (bytes: Uint8Array): ChannelFrame => ({
  channel: CHANNELS[bytes[0] ?? -1] ?? null,
  message: bytes.subarray(1),
});

/** The output that reports a frame which a host drops: its channel does not exist, or this host does not serve it. */
export const channelRefusal = (from: number, channel: Channel | null) =>
  ({ type: 'refused', from, code: channel ? 'CHANNEL_NOT_SERVED' : 'CHANNEL_UNKNOWN' }) as const;
