/**
 * Lets the cases run over a message pipe as they do over TCP. Each transport gets a mailbox of its own on the
 * pipe, and the packets of each connection are routed to the address that was dialed, possibly through a relay.
 * Packets between banks cross the pipe under test. Those of relays and raw sockets are handed over directly.
 */

import { randomBytes } from 'node:crypto';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import {
  decodePacket,
  encodePacket,
  ID_BYTES,
  NONCE_BYTES,
  type Packet,
} from '../../../../src/host/transport/pipe/packets.js';
import { type MessagePipe, secureTransport } from '../../../../src/host/transport/pipe/secure-transport.js';
import type { TcpOptions } from '../../../../src/host/transport/types.js';
import type { RawSocket, Relay, TestNetwork, TestTransport } from './network.js';

/** Returns the pipe that receives the messages for a name, and sends to other such names. */
export type CreatePipe = (name: string) => MessagePipe | Promise<MessagePipe>;

/** One end of a connection. */
interface End {
  /** The name on the pipe and the bank behind it, or null for an end that the network plays itself. */
  readonly mailbox: { readonly name: string; readonly bank: string } | null;
  deliver(packet: Packet): void;
}

interface Route {
  readonly dialer: End;
  readonly acceptor: End;
  /** The bank that the dialer expects at the address. */
  readonly expected: string;
  readonly relay: PipeRelay | null;
  id: Uint8Array;
  isBlocked: boolean;
}

const EMPTY = new Uint8Array(0);
const nonceOf = ({ id }: { id: Uint8Array }): string => toHex(id.subarray(0, NONCE_BYTES));
const randomName = (): string => `conformance-${toHex(randomBytes(8))}`;

class PipeRelay implements Relay {
  readonly address = randomName();
  readonly routes = new Map<string, Route>();
  target: string | null = null;
  tap: Relay['tap'] = () => {};

  get connections(): number {
    return this.routes.size;
  }

  cut(): void {
    this.freeze();
    for (const { id, dialer, acceptor } of [...this.routes.values()]) {
      dialer.deliver({ type: 'close', id, fromDialer: false });
      acceptor.deliver({ type: 'close', id, fromDialer: true });
    }
  }

  freeze(): void {
    for (const route of this.routes.values()) route.isBlocked = true;
  }

  close(): void {
    this.cut();
  }
}

export class PipeNetwork implements TestNetwork {
  readonly #ends = new Map<string, End>();
  readonly #relays = new Map<string, PipeRelay>();
  /** The connections, by the nonce in their id. */
  readonly #routes = new Map<string, Route>();

  constructor(private readonly createPipe: CreatePipe) {}

  async transport(options: TcpOptions): Promise<TestTransport> {
    const name = randomName();
    const pipe = await this.createPipe(name);
    let { peers } = options;
    const factory = secureTransport(
      {
        maxPieceBytes: pipe.maxPieceBytes,
        onMessage: (handler, bank) => {
          this.#ends.set(name, {
            mailbox: { name, bank },
            deliver: (packet) => handler(encodePacket(packet)),
          });
          return pipe.onMessage(handler, name);
        },
        send: (to, bytes) => {
          const packet = decodePacket(bytes)!;
          if (packet.type === 'open') this.#dial(packet, this.#ends.get(name)!, peers[to]);
          return this.#forward(packet, pipe);
        },
      },
      { limits: options.limits },
    );
    return {
      ...factory,
      address: name,
      setPeers(addresses) {
        peers = addresses;
      },
    };
  }

  relay(): Relay {
    const relay = new PipeRelay();
    this.#relays.set(relay.address, relay);
    return relay;
  }

  connect(address: string): RawSocket {
    const acceptor = this.#ends.get(address)!;
    let id: Uint8Array = randomBytes(ID_BYTES);
    let pieces = 0;
    const socket = {
      destroyed: false,
      write(payload: Uint8Array) {
        const number = payload.length > 0 ? pieces++ : 0;
        const piece = { sentAt: 0, echo: 0, next: 0, held: EMPTY, probe: false, number, payload };
        acceptor.deliver({ type: 'piece', id, fromDialer: true, piece });
      },
      end(bytes: Uint8Array) {
        socket.write(bytes);
        setImmediate(socket.destroy);
      },
      destroy: () => acceptor.deliver({ type: 'close', id, fromDialer: true }),
    };
    const deliver = (packet: Packet): void => {
      id = packet.id;
      if (packet.type === 'accept') socket.write(EMPTY);
      else if (packet.type === 'close') socket.destroyed = true;
    };
    this.#dial({ id, to: acceptor.mailbox!.bank }, { mailbox: null, deliver }, address);
    acceptor.deliver({ type: 'open', id, from: 'd', to: acceptor.mailbox!.bank });
    return socket;
  }

  /** Routes a connection to an address. Without an address, the request is lost. */
  #dial({ id, to }: { id: Uint8Array; to: string }, dialer: End, address: string | null | undefined): void {
    if (!address) return;
    const relay = this.#relays.get(address) ?? null;
    const refusing: End = {
      mailbox: null,
      deliver({ type }) {
        if (type === 'open') dialer.deliver({ type: 'accept', id, from: to });
        else if (type === 'piece') dialer.deliver({ type: 'close', id, fromDialer: false });
      },
    };
    const acceptor = this.#ends.get(relay?.target ?? address) ?? refusing;
    const route = { dialer, acceptor, expected: to, relay, id, isBlocked: false };
    this.#routes.set(nonceOf(route), route);
    relay?.routes.set(nonceOf(route), route);
  }

  #forward(packet: Packet, pipe: MessagePipe): unknown {
    const route = this.#routes.get(nonceOf(packet));
    if (!route) return;
    if (packet.type === 'piece') {
      route.id = packet.id;
      if (!route.isBlocked && packet.piece.payload.length > 0) route.relay?.tap(packet.piece.payload);
    }
    if (route.isBlocked) return;
    const isFromDialer = packet.type === 'open' || (packet.type !== 'accept' && packet.fromDialer);
    const { mailbox, deliver } = isFromDialer ? route.acceptor : route.dialer;
    if (!mailbox) return deliver(packet);
    // Like a TCP port, an address accepts a connection whichever bank the dialer expects there.
    const send = (renamed: Packet) => pipe.send(mailbox.name, encodePacket(renamed));
    if (packet.type === 'open') return send({ ...packet, to: mailbox.bank });
    return send(packet.type === 'accept' ? { ...packet, from: route.expected } : packet);
  }
}
