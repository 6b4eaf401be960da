import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { parseAddress } from '../../../../src/host/transport/tcp.js';
import type { TcpOptions, TcpTransport } from '../../../../src/host/transport/types.js';
import type { Relay, TestNetwork } from './network.js';
import { StreamRelay } from './relay.js';

export type CreateTcp = (options: TcpOptions) => TcpTransport | Promise<TcpTransport>;

/** Returns a network of real sockets on 127.0.0.1. */
export function tcpNetwork(create: CreateTcp): TestNetwork {
  return {
    transport: create,
    relay: openRelay,
    connect(address) {
      const socket = connect(parseAddress(address, 'listening')).resume();
      return socket.on('error', () => socket.destroy());
    },
  };
}

/** Opens a relay on a free port of 127.0.0.1. */
export async function openRelay(): Promise<Relay> {
  const server = createServer({ noDelay: true }, (socket) => relay.accept(socket));
  const relay = new StreamRelay(
    (address) => connect({ ...parseAddress(address, 'listening'), noDelay: true }),
    () => server.close(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  relay.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return relay;
}
