// A database whose name has two addresses. The resolver, the route and the server are mocks.
import dns from 'node:dns';
import { once } from 'node:events';
import net, { type AddressInfo, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createConnection } from '../../../src/sources/readers/postgres/connection.js';

const SILENT = 'silent';
const UNROUTED = 'unrouted';
const DISTANT = 'distant';
/** The messages AuthenticationOk and ReadyForQuery. */
const WELCOME = Buffer.from('R\0\0\0\x08\0\0\0\0Z\0\0\0\x05I', 'latin1');

const sockets = vi.hoisted(() => [] as Socket[]);

vi.mock('node:net', async (original) => {
  const real = await original<typeof net>();
  function connect({ host, port }: { host: string; port: number }): Socket {
    const socket = new real.Socket();
    sockets.push(socket);
    if (host === UNROUTED) process.nextTick(() => socket.destroy(new Error('connect ENETUNREACH')));
    // The distant address answers only after the next attempt has begun and failed.
    if (host === UNROUTED && sockets.length > 1) socket.once('close', () => sockets[0]!.emit('reached'));
    if (host === DISTANT) socket.once('reached', () => socket.connect(port, '127.0.0.1'));
    return socket;
  }
  return { ...real, connect };
});

let server: net.Server;
beforeEach(async () => {
  server = net.createServer((socket) =>
    socket.on('error', () => {}).once('data', () => socket.write(WELCOME)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterEach(() => {
  vi.restoreAllMocks();
  sockets.length = 0;
  server.close();
});

function connectionTo(addresses: string[], connectionTimeoutMillis?: number) {
  const found = addresses.map((address) => ({ address }));
  const lookup = (_name: string, _options: object, done: (...args: unknown[]) => void) => done(null, found);
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  const { port } = server.address() as AddressInfo;
  const url = `postgres://bank@database.test:${port}/books?sslmode=disable`;
  return createConnection(url, {}, { connectionTimeoutMillis });
}

it('reaches a distant server although its last address has no route', async () => {
  const { connect, close } = await connectionTo([DISTANT, UNROUTED]);
  await connect();
  expect(sockets.map((socket) => socket.destroyed)).toEqual([false, true]);
  await close();
  expect(sockets[0]!.destroyed).toBe(true);
});

it('names the error of each address', async () => {
  const { connect, failed } = await connectionTo([UNROUTED, UNROUTED]);
  await expect(connect().catch(failed)).rejects.toThrow('connect ENETUNREACH; connect ENETUNREACH');
});

it('gives up on silent addresses at the time limit', async () => {
  const { connect, failed } = await connectionTo([SILENT], 1);
  await expect(connect().catch(failed)).rejects.toThrow('timeout expired');
  expect(sockets.filter((socket) => !socket.destroyed)).toEqual([]);
});

it('ends its attempts when it is closed', async () => {
  const { connect, close } = await connectionTo([SILENT]);
  const outcome = connect().catch(() => 'ended');
  await vi.waitUntil(() => sockets.length > 0);
  await close();
  expect(await outcome).toBe('ended');
  expect(sockets[0]!.destroyed).toBe(true);
});
