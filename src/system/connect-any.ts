/**
 * Connects to a host that may have several addresses, as in "Happy Eyeballs" (RFC 8305, section 5).
 *
 * Node.js ends an attempt when it begins the next, so it reaches only the last address across a slow path. A
 * longer limit for each attempt would instead let a few silent addresses use up the time of the handshake.
 */

import dns, { type LookupAddress } from 'node:dns';
import { once, setMaxListeners } from 'node:events';
import { connect, type Socket } from 'node:net';
import { errorMessage } from '../errors/error.js';
import { sleep } from './time.js';

/** The head start of each attempt before the next, which the RFC recommends. */
const ATTEMPT_DELAY_MS = 250;

/**
 * Returns the first connection that any address of the host accepts, and closes all other attempts.
 * @throws the error of the resolver or of the only address; otherwise an `AggregateError` whose message names
 * the error of each address
 */
export async function connectAny(
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<Socket> {
  const addresses = await lookUp(host, signal);

  const sockets: Socket[] = [];
  const attempts: Promise<Socket>[] = [];
  const ended = new AbortController();
  // Each address adds a listener to both.
  setMaxListeners(0, signal, ended.signal);
  let winner: Socket | undefined;
  try {
    for (const { address } of addresses) {
      signal.throwIfAborted();
      const socket = connect({ host: address, port });
      socket.on('error', () => socket.destroy());
      sockets.push(socket);
      attempts.push(once(socket, 'connect', { signal }).then(() => socket));
      // The next attempt begins early if all have failed so far.
      const first = Promise.any(attempts).catch(() => undefined);
      winner = await Promise.race([first, sleep(ATTEMPT_DELAY_MS, ended.signal).then(() => undefined)]);
      if (winner) break;
    }
    winner ??= await Promise.any(attempts).catch(({ errors }: AggregateError) => {
      throw errors.length === 1 ? errors[0] : new AggregateError(errors, errors.map(errorMessage).join('; '));
    });
    return winner;
  } finally {
    ended.abort();
    for (const socket of sockets) if (socket !== winner) socket.destroy();
  }
}

/** Resolves a name. The resolver cannot be cancelled, so the signal only ends the wait for it. */
function lookUp(host: string, signal: AbortSignal): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
    dns.lookup(host, { all: true }, (error, addresses) => (error ? reject(error) : resolve(addresses)));
  });
}
