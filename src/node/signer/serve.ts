import { once } from 'node:events';
import { chmod, lstat, stat, unlink } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { serialize } from 'node:v8';
import { decode } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { type Signer, type SignerListener, signerError } from '../host/signer.js';
import { systemCode } from '../storage/log-error.js';
import {
  frameWriter,
  hostFrameCodec,
  MAX_REQUEST,
  readFrames,
  type SerializedError,
  type SignerFrame,
  SOCKET_VERSION,
} from './socket-frames.js';

/** The maximum length of a socket's path in bytes. Some systems silently truncate longer ones. */
const MAX_PATH = 103;

/**
 * Serves a signer to one host at a time on a Unix socket that its owner and group can use. The socket's
 * folder must have mode 0750 or stricter. A host that sends malformed data is disconnected, and the signer
 * keeps running.
 * @param onError receives the reasons for refused or ended connections, and errors whose text is withheld
 * from the host
 * @returns a function that stops listening; the signer stays open
 * @throws `SIGNER_OPTION` for an unsuitable path, `SIGNER_UNREACHABLE` if the socket cannot be created or is
 * in use
 */
export async function serveSigner(
  signer: Signer,
  path: string,
  onError: (error: unknown) => void = () => {},
): Promise<() => Promise<void>> {
  let host: Socket | null = null;
  const serializeError = (error: unknown): SerializedError => {
    if (isConcordatError(error)) return { detail: error.detail, message: error.message };
    onError(error);
    return { detail: { code: 'SIGNER_FAILED' }, message: 'the signer failed; see its log' };
  };
  const server = createServer((socket) => {
    const write = frameWriter(socket);
    const send = (frame: SignerFrame): void => write(serialize(frame));
    socket.on('error', onError);
    if (host) {
      const busy = signerError({ code: 'SIGNER_BUSY' }, 'another host is connected to the signer');
      onError(busy);
      send({ type: 'failed', error: serializeError(busy) });
      socket.destroySoon();
      return;
    }
    host = socket;
    const leave = (): void => {
      if (host !== socket) return;
      host = null;
      signer.attach(null);
    };
    socket
      .on('end', () => socket.destroy())
      .on('end', leave)
      .on('error', leave)
      .on('close', leave);
    const listener: SignerListener = {
      send: (to, bytes) => send({ type: 'send', to, bytes }),
      event: (service, event) => send({ type: 'event', service, event }),
      failed: (failure) => send({ type: 'failed', error: serializeError(failure) }),
    };
    const answer = (id: number, result: Promise<unknown>): void =>
      void result
        .then((value) => send({ type: 'answer', id, value }))
        .catch((error) => send({ type: 'refusal', id, error: serializeError(error) }));
    readFrames(socket, MAX_REQUEST, (bytes) => {
      const frame = decode(hostFrameCodec, bytes);
      if (frame.type === 'deliver') signer.deliver(frame.from, frame.bytes);
      else if (frame.type === 'call') answer(frame.id, signer.call(frame.service, frame.request));
      else if (frame.type === 'endorse') answer(frame.id, signer.endorse(frame.transport, frame.key));
      else signer.attach(frame.type === 'attach' ? listener : null);
    });
    send({ type: 'hello', version: SOCKET_VERSION });
  });
  try {
    await prepareSocketPath(path);
    await once(server.listen({ path }), 'listening');
    await chmod(path, 0o660);
  } catch (error) {
    server.close();
    if (isConcordatError(error)) throw error;
    throw signerError(
      { code: 'SIGNER_UNREACHABLE', path },
      `${path}: cannot listen (${systemCode(error)})`,
      error,
    );
  }
  server.on('error', onError);
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      host?.destroy();
    });
}

/**
 * Validates the path, and removes a stale socket left by a killed signer. Other files and live sockets are
 * left alone.
 */
async function prepareSocketPath(path: string): Promise<void> {
  const invalid = (why: string) =>
    signerError({ code: 'SIGNER_OPTION', option: 'socket' }, `${path}: ${why}`);
  if (Buffer.byteLength(path) > MAX_PATH) throw invalid(`a socket path must have at most ${MAX_PATH} bytes`);
  if ((await stat(dirname(path))).mode & 0o027)
    throw invalid('its folder is open to others; give it mode 0750 or 0700');
  if (!(await lstat(path).catch(() => null))?.isSocket()) return;
  const probe = connect({ path });
  const found = await once(probe, 'connect').then(() => 'listening', systemCode);
  probe.destroy();
  if (found === 'ECONNREFUSED') await unlink(path);
}
