import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { parseAddress } from '../../../../src/host/transport/tcp.js';
import type { TcpOptions, TcpTransport } from '../../../../src/host/transport/types.js';
import type { Relay, TestNetwork } from './network.js';

export type CreateTcp = (options: TcpOptions) => TcpTransport | Promise<TcpTransport>;

/** Returns a network of real sockets on 127.0.0.1. */
export function tcpNetwork(create: CreateTcp): TestNetwork {
  return {
    transport: create,
    relay: () => TcpRelay.open(),
    connect(address) {
      const socket = connect(parseAddress(address, 'listening')).resume();
      return socket.on('error', () => socket.destroy());
    },
  };
}

class TcpRelay implements Relay {
  address = '';
  target: string | null = null;
  connections = 0;
  tap: Relay['tap'] = () => {};
  readonly #sockets = new Set<Socket>();
  readonly #frozen = new WeakSet<Socket>();
  readonly #server = createServer((near) => {
    this.connections++;
    if (!this.target) return void near.destroy();
    const far = connect(parseAddress(this.target, 'listening'));
    this.#carry(near, far);
    this.#carry(far, near);
  });

  static async open(): Promise<TcpRelay> {
    const relay = new TcpRelay();
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    relay.address = `127.0.0.1:${(relay.#server.address() as AddressInfo).port}`;
    return relay;
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  freeze(): void {
    for (const socket of this.#sockets) this.#frozen.add(socket.unpipe().pause());
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #carry(from: Socket, to: Socket): void {
    this.#sockets.add(from.setNoDelay(true));
    from.on('data', (chunk) => this.tap(chunk)).pipe(to);
    from.on('error', () => from.destroy());
    from.on('close', () => {
      this.#sockets.delete(from);
      if (!this.#frozen.has(from)) to.destroySoon();
    });
  }
}
