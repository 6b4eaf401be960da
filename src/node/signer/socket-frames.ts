import type { Socket } from 'node:net';
import { joinBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, encode, struct, text, u16, u32, u53, union } from '../../crypto/encoding/encoding.js';
import { signerError } from '../host/signer.js';
import { LINK_KEY_FIELDS } from './link-endorsement.js';

/** Bytes in a frame from a host, at most. */
export const MAX_REQUEST = 1 << 28;
/** Bytes in a frame from a signer, and that may wait for either end to read, at most. */
export const MAX_RESPONSE = 1 << 30;
/** Of what follows on the socket. */
export const SOCKET_VERSION = 1;

/** All that a signer reads from its socket, strictly. */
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

/** An error as it travels. */
export interface SerializedError {
  readonly detail: { readonly code: string };
  readonly message: string;
}

/** What a signer writes, as a structured clone: a host trusts its signer, and never the other way round. */
export type SignerFrame =
  | { readonly type: 'hello'; readonly version: number }
  | { readonly type: 'send'; readonly to: number; readonly bytes: Uint8Array }
  | { readonly type: 'event'; readonly service: string; readonly event: unknown }
  | { readonly type: 'answer'; readonly id: number; readonly value: unknown }
  | { readonly type: 'refusal'; readonly id: number; readonly error: SerializedError }
  | { readonly type: 'failed'; readonly error: SerializedError };

const tooLarge = (limit: number): Error =>
  signerError({ code: 'SIGNER_TOO_LARGE', limit }, `more than ${limit} bytes on the signer's socket`);

/** Frames that may wait to be written: small ones take more memory than their bytes. */
const MAX_UNWRITTEN = 1 << 17;

/** What writes frames, each behind its length. It ends the connection when the other end has left too much unread. */
export function frameWriter(socket: Socket): (frame: Uint8Array) => void {
  let unwritten = 0;
  return (frame) => {
    if (!socket.writable) return;
    if (++unwritten > MAX_UNWRITTEN || socket.writableLength + frame.length > MAX_RESPONSE)
      socket.destroy(tooLarge(MAX_RESPONSE));
    else socket.write(joinBytes([encode(u32, frame.length), frame]), () => unwritten--);
  };
}

/** Reads frames, each into memory of its own. One that is too long, or at which `onFrame` throws, ends the connection. */
export function readFrames(socket: Socket, limit: number, onFrame: (frame: Uint8Array) => void): void {
  const head = new Uint8Array(4);
  let [into, filled] = [head, 0];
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
