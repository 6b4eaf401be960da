/** The messages that `secureTransport` puts on a pipe. Every field is public, and any may be forged. */

import {
  bool,
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  struct,
  text,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { MAX_PAYLOAD_BYTES, type Piece, WINDOW_PIECES } from './piece-stream.js';

/** A connection id is the dialer's random nonce, followed by the acceptor's cookie. */
export const NONCE_BYTES = 8;
export const ID_BYTES = 20;
/** The most bytes that a packet adds to a payload. */
export const MAX_HEADER_BYTES = 72;

const id = fixed(ID_BYTES, 'connection id');
const bank = text(64, 'bank');
const piece = struct<Piece>({
  sentAt: varint,
  echo: varint,
  next: varint,
  held: bytes(WINDOW_PIECES / 8, 'bitmap'),
  probe: bool,
  number: varint,
  payload: bytes(MAX_PAYLOAD_BYTES, 'payload'),
});

const packetCodec = union({
  /** Asks for a connection. The cookie in its id is zero, and only makes it longer than its answer. */
  open: struct({ id, from: bank, to: bank }),
  /** Answers `open` with the complete id. `from` is the bank that answers. */
  accept: struct({ id, from: bank }),
  /** Carries a piece. `fromDialer` keeps an end from taking its own reflected packet for the other's. */
  piece: struct({ id, fromDialer: bool, piece }),
  close: struct({ id, fromDialer: bool }),
});

export type Packet = Decoded<typeof packetCodec>;

export const encodePacket = (packet: Packet): Uint8Array => encode(packetCodec, packet);

/** Returns the packet, which shares no memory with the message, or null if the message is not one. */
export const decodePacket = (message: Uint8Array): Packet | null =>
  unlessRefused(() => decode(packetCodec, message));
