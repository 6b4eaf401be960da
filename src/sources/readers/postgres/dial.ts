/**
 * Opens the TCP connection of a `pg` client. `pg` would leave that to Node.js, which reaches only the last
 * address of a name across a slow path.
 */

import type { Socket } from 'node:net';
import type { Client } from 'pg';
import { connectAny } from '../../../system/connect-any.js';
import { startTimer } from '../../../system/time.js';

/**
 * Connects a client through the first address of its host that accepts, and logs it in.
 * @param timeoutMs the limit for both steps together; none by default
 * @param closed aborts when the caller has closed the client
 * @throws the errors of {@link connectAny} and of `pg`
 */
export async function dial(
  client: Client,
  timeoutMs: number | undefined,
  closed: AbortSignal,
): Promise<void> {
  const ending = new AbortController();
  const stop = (): void => ending.abort(closed.reason);
  const expire = (): void => {
    ending.abort(new Error('timeout expired'));
    client.connection.stream.destroy();
  };
  closed.throwIfAborted();
  closed.addEventListener('abort', stop);
  const cancelTimer = timeoutMs ? startTimer(timeoutMs, expire) : undefined;

  try {
    const isUnixSocket = client.host.startsWith('/');
    if (!isUnixSocket) handOver(await connectAny(client, ending.signal), client);
    await client.connect();
  } catch (error) {
    ending.signal.throwIfAborted();
    throw error;
  } finally {
    cancelTimer?.();
    closed.removeEventListener('abort', stop);
  }
}

/** Gives a client a connected socket. `pg` calls its method `connect`, and then waits for that event. */
function handOver(socket: Socket, client: Client): void {
  socket.connect = () => {
    process.nextTick(() => socket.emit('connect'));
    return socket;
  };
  Object.assign(client.connection, { stream: socket });
}
