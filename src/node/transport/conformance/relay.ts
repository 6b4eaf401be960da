import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { parseAddress } from '../tcp.js';

/**
 * A TCP proxy in front of one bank. Its address outlasts the bank's restarts, and it can read, alter or cut
 * traffic.
 */
export class Relay {
  address = '';
  /** The address to forward to. New connections are closed while it is null. */
  target: string | null = null;
  connections = 0;
  /** Receives each chunk before it is forwarded, and may alter it. */
  tap: (chunk: Uint8Array) => void = () => {};
  readonly #sockets = new Set<Socket>();
  readonly #frozen = new WeakSet<Socket>();
  readonly #server = createServer((near) => {
    this.connections++;
    if (!this.target) return void near.destroy();
    const far = connect(parseAddress(this.target, 'listening'));
    this.#carry(near, far);
    this.#carry(far, near);
  });

  static async open(): Promise<Relay> {
    const relay = new Relay();
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    relay.address = `127.0.0.1:${(relay.#server.address() as AddressInfo).port}`;
    return relay;
  }

  /** Breaks all current connections, losing the data in flight. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Makes all current connections half-open: nothing is forwarded, and neither end sees the other close. */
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
