import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { parseAddress } from '../connection-provider.js';

/** The network in front of one bank: an address that outlasts its restarts, and sees the bytes of TCP both ways. */
export class Relay {
  address = '';
  /** Where connections go; they are closed while it is null. */
  target: string | null = null;
  connections = 0;
  /** Sees each chunk before it goes on, and may alter it. */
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

  /** Breaks the connections that there are, and loses what is under way. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** The connections that there are read nothing more, and neither end learns that the other has closed. */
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
