import { connect } from 'node:net';
import { deserialize } from 'node:v8';
import type { Decoded } from '../../crypto/encoding/encoding.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { type Signer, type SignerListener, signerError } from '../host/signer.js';
import { systemCode } from '../storage/log-error.js';
import {
  frameWriter,
  hostFrameCodec,
  MAX_REQUEST,
  MAX_RESPONSE,
  readFrames,
  type SerializedError,
  type SignerFrame,
  SOCKET_VERSION,
} from './socket-frames.js';

type HostFrame = Decoded<typeof hostFrameCodec>;

/** The time that `close` gives the signer to notice the disconnection, so that it accepts the next host. */
const CLOSING_MS = 5000;

const errorOf = ({ detail, message }: SerializedError): Error => new ConcordatError(detail, message);

/**
 * Connects to a signer on a Unix socket. If the connection ends, pending calls are rejected and the listener
 * is notified. It does not reconnect.
 * @throws `SIGNER_UNREACHABLE` or `SIGNER_BUSY`
 */
export async function connectSigner(path: string): Promise<Signer> {
  const socket = connect({ path });
  const write = frameWriter(socket);
  const pending = new Map<number, { resolve: (value: unknown) => void; reject: (error: unknown) => void }>();
  let listener: SignerListener | null = null;
  let failure: unknown = null;
  let lastId = 0;
  const unreachable = (why: string, cause?: unknown) =>
    signerError({ code: 'SIGNER_UNREACHABLE', path }, `${path}: ${why}`, cause);
  const end = (error: unknown): void => {
    if (failure) return;
    failure = error;
    socket.end();
    for (const { reject } of pending.values()) reject(error);
    pending.clear();
    listener?.failed(error);
  };
  const send = (frame: HostFrame): void => write(encode(hostFrameCodec, frame));
  const responseTo = (id: number) => new Promise((resolve, reject) => pending.set(id, { resolve, reject }));
  const exchange = async (frame: Extract<HostFrame, { id: number }>): Promise<unknown> => {
    if (failure) throw failure;
    send(frame);
    return responseTo(frame.id).finally(() => pending.delete(frame.id));
  };
  socket.on('error', (error) =>
    end(
      isConcordatError(error)
        ? error
        : unreachable(`the connection to the signer failed (${systemCode(error)})`, error),
    ),
  );
  socket.on('close', () => end(unreachable('the signer has ended the connection')));
  const closed = new Promise<void>((resolve) => socket.on('close', () => resolve()));
  readFrames(socket, MAX_RESPONSE, (bytes) => {
    const frame = deserialize(bytes) as SignerFrame;
    if (frame.type === 'send') listener?.send(frame.to, frame.bytes);
    else if (frame.type === 'event') listener?.event(frame.service, frame.event);
    else if (frame.type === 'answer') pending.get(frame.id)?.resolve(frame.value);
    else if (frame.type === 'refusal') pending.get(frame.id)?.reject(errorOf(frame.error));
    else if (frame.type === 'failed') end(errorOf(frame.error));
    else if (frame.version === SOCKET_VERSION) pending.get(0)?.resolve(null);
    else end(unreachable('the signer runs another version'));
  });
  await responseTo(0);
  return {
    attach(next) {
      listener = next;
      if (failure) next?.failed(failure);
      else send({ type: next ? 'attach' : 'detach' });
    },
    // A message too long for a frame cannot be authentic. The signer gets an empty message instead, and
    // reports it as forged.
    deliver: (from, bytes) =>
      send({
        type: 'deliver',
        from: from & 0xffff,
        bytes: bytes.length < MAX_REQUEST - 8 ? bytes : new Uint8Array(0),
      }),
    call: (service, request) => exchange({ type: 'call', id: ++lastId, service, request }),
    endorse: (transport, key) =>
      exchange({ type: 'endorse', id: ++lastId, transport, key }) as Promise<Uint8Array>,
    close() {
      listener = null;
      end(signerError({ code: 'SIGNER_CLOSED' }, 'the connection to the signer is closed'));
      socket.setTimeout(CLOSING_MS, () => socket.destroy());
      return closed;
    },
  };
}
