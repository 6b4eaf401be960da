import type { Socket } from 'node:net';
import { joinBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, encode, struct, text, u16, u32, u53, union } from '../../crypto/encoding/encoding.js';
import { signerError } from '../host/signer.js';
import { LINK_KEY_FIELDS } from './link-endorsement.js';

/** The maximum length in bytes of a frame from a host. */
export const MAX_REQUEST = 1 << 28;
/** The maximum length in bytes of a frame from a signer, and of the unread backlog in either direction. */
export const MAX_RESPONSE = 1 << 30;
/** The version of the protocol on the socket. */
export const SOCKET_VERSION = 3;

/** The frames that a host sends. The signer decodes them strictly. */
export const hostFrameCodec = union<{
  deliver: { readonly from: number; readonly bytes: Uint8Array };
  call: { readonly id: number; readonly service: string; readonly request: Uint8Array };
  endorse: { readonly id: number; readonly transport: string; readonly key: Uint8Array };
  attach: object;
  detach: object;
}>({
  deliver: struct({ from: u16, bytes: bytes(MAX_REQUEST) }),
  call: struct({ id: u53, service: text(32, 'service'), request: bytes(MAX_REQUEST) }),
  endorse: struct({ id: u53, ...LINK_KEY_FIELDS }),
  attach: struct({}),
  detach: struct({}),
});

/** An error as it is sent over the socket. */
export interface SerializedError {
  readonly detail: { readonly code: string };
  readonly message: string;
}

/**
 * The frames that a signer sends. They are structured clones and are not validated, which is safe because a
 * host trusts its signer.
 */
export type SignerFrame =
  | { readonly type: 'hello'; readonly version: number }
  | { readonly type: 'send'; readonly to: number; readonly bytes: Uint8Array }
  | { readonly type: 'event'; readonly service: string; readonly event: unknown }
  | { readonly type: 'answer'; readonly id: number; readonly value: unknown }
  | { readonly type: 'refusal'; readonly id: number; readonly error: SerializedError }
  | { readonly type: 'failed'; readonly error: SerializedError };

const tooLarge = (limit: number): Error =>
  signerError({ code: 'SIGNER_TOO_LARGE', limit }, `more than ${limit} bytes on the signer's socket`);

/** The maximum number of unwritten frames. A byte limit alone would miss the overhead of small frames. */
const MAX_UNWRITTEN = 1 << 17;

/**
 * Returns a function that writes length-prefixed frames. It ends the connection if the other end leaves too
 * much unread.
 */
export function frameWriter(socket: Socket): (frame: Uint8Array) => void {
  let unwritten = 0;
  return (frame) => {
    if (!socket.writable) return;
    if (++unwritten > MAX_UNWRITTEN || socket.writableLength + frame.length > MAX_RESPONSE)
      socket.destroy(tooLarge(MAX_RESPONSE));
    else socket.write(joinBytes([encode(u32, frame.length), frame]), () => unwritten--);
  };
}

/**
 * Reads length-prefixed frames, each into its own buffer. Ends the connection if a frame is too long or
 * `onFrame` throws.
 */
export function readFrames(socket: Socket, limit: number, onFrame: (frame: Uint8Array) => void): void {
  const head = new Uint8Array(4);
  let into = head;
  let filled = 0;
  socket.on('data', (chunk: Buffer) => {
    try {
      for (let at = 0; !socket.destroyed; ) {
        const copied = chunk.copy(into, filled, at);
        at += copied;
        filled += copied;
        if (filled < into.length) return;
        filled = 0;
        if (into === head) {
          const length = decode(u32, head);
          if (length > limit) throw tooLarge(limit);
          into = new Uint8Array(length);
        } else {
          onFrame(into);
          into = head;
        }
      }
    } catch (error) {
      socket.destroy(error as Error);
    }
  });
}
