/**
 * TLS connections over a message pipe. A dialer sends `open` with a random nonce, and the acceptor answers with
 * a cookie, as in DTLS (RFC 9147, section 5.1). Together they are the connection's id. The acceptor keeps no
 * state and does no TLS work until the cookie comes back, so a sender that cannot read a bank's messages can
 * neither occupy handshakes in that bank's name nor have more bytes sent to it than it sends itself.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { toHex } from '../../../crypto/encoding/bytes.js';
import type { Accept, ConnectionProvider, SecureStream } from '../connection-provider.js';
import type { LinkLimits } from '../limits.js';
import { TlsEndpoint } from '../tls-endpoint.js';
import type { LinkRefusal } from '../types.js';
import { PipeConnection } from './connection.js';
import {
  decodePacket,
  encodePacket,
  ID_BYTES,
  MAX_HEADER_BYTES,
  NONCE_BYTES,
  type Packet,
} from './packets.js';
import { MAX_WINDOW_BYTES } from './piece-stream.js';

/** The number of closed connections that are remembered, in order to repeat a `close` that was lost. */
const MAX_CLOSED = 1024;
/** The most bytes of messages that an incoming connection may send before the link layer admits it. */
const MAX_UNADMITTED_BYTES = 1 << 16;
/**
 * The most bytes for one bank that may wait in a slow `send`. Further packets count as lost. Anybody can provoke
 * the packets that are not pieces, so they have a limit of their own.
 */
const MAX_WAITING_BYTES = { piece: 4 * MAX_WINDOW_BYTES, other: 1 << 20 };
/** The least that a waiting packet counts for, which covers the memory of its promise. */
const MIN_PACKET_COST = 1024;

export interface PipeContext {
  /** This bank's name. */
  readonly bank: string;
  /** The only names that are ever passed to `send`. The list may grow, but its order never changes. */
  readonly peers: readonly string[];
  readonly limits: LinkLimits;
  readonly maxPieceBytes: number;
  send(to: string, bytes: Uint8Array): unknown;
  refuse(reason: LinkRefusal, bank: string | null, cause?: unknown): void;
}

interface OpenConnection {
  readonly connection: PipeConnection;
  /** The bytes that it may still receive. */
  allowance: number;
  /** Starts TLS on an incoming connection. It is set until the first bytes arrive, so idle callers cost no TLS context. */
  startTls?: (() => void) | undefined;
}

/** Returns the key of a connection. It includes this end's role, so a reflected packet matches nothing. */
const keyOf = (id: Uint8Array, isDialer: boolean): string => `${toHex(id)} ${isDialer}`;
const nonceOf = (id: Uint8Array): Uint8Array => id.subarray(0, NONCE_BYTES);

/**
 * Returns the key of a dial. It includes the dialed bank, which could otherwise pass the nonce to a third bank in
 * the dialer's name. The dialer would take that bank's answer, and send the cookie in it to the dialed bank.
 */
const dialKeyOf = (id: Uint8Array, bank: string): string => `${toHex(nonceOf(id))} ${bank}`;

/** The connection provider of `secureTransport`. Its addresses are the names of banks. */
export class PipeProvider implements ConnectionProvider {
  readonly bound = null;
  readonly #tls = new TlsEndpoint();
  readonly #cookieSecret = randomBytes(32);
  /** The dials that wait for `accept`, by nonce and dialed bank. */
  readonly #dials = new Map<string, (id: Uint8Array) => void>();
  readonly #connections = new Map<string, OpenConnection>();
  /** The peer of each recently closed connection, oldest first. */
  readonly #closed = new Map<string, string>();
  /** The bytes that wait in `send`, by bank. A bank that accepts nothing must not use up the room of the others. */
  readonly #waiting = { piece: new Map<string, number>(), other: new Map<string, number>() };
  #isOpen = true;

  constructor(
    private readonly context: PipeContext,
    private readonly accept: Accept,
  ) {}

  get key(): Uint8Array {
    return this.#tls.publicKey;
  }

  async dial(bank: string, signal: AbortSignal): Promise<SecureStream> {
    const id = await this.#requestId(bank, signal);
    signal.throwIfAborted();
    const { connection } = this.#openConnection(id, bank, true);
    const closed = new AbortController();
    connection.once('close', () => closed.abort());
    try {
      const stream = await this.#tls.connect(
        { socket: connection },
        AbortSignal.any([signal, closed.signal]),
      );
      return withConnection(stream, connection);
    } catch (error) {
      connection.destroy();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    for (const { connection } of this.#connections.values()) connection.destroy();
  }

  /** Processes one message from the pipe. */
  receive(message: Uint8Array): void {
    if (!this.#isOpen) return;
    const packet = decodePacket(message);
    if (!packet) this.context.refuse('stray', null);
    else if (packet.type === 'open') this.#onOpen(packet);
    else if (packet.type === 'accept') this.#dials.get(dialKeyOf(packet.id, packet.from))?.(packet.id);
    else if (packet.type === 'piece') this.#onPiece(packet, message.length);
    else this.#connections.get(keyOf(packet.id, !packet.fromDialer))?.connection.destroy();
  }

  /** Repeats `open` with backoff until the bank answers with the id of a connection. */
  #requestId(to: string, signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted();
    const { bank: from, limits } = this.context;
    const id = new Uint8Array(ID_BYTES);
    id.set(randomBytes(NONCE_BYTES));
    const key = dialKeyOf(id, to);
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout;
      const ask = (delayMs: number): void => {
        timer = setTimeout(ask, delayMs, Math.min(limits.maxBackoffMs, 2 * delayMs));
        this.#send(to, { type: 'open', id, from, to });
      };
      const stopAsking = (): void => {
        clearTimeout(timer);
        this.#dials.delete(key);
        signal.removeEventListener('abort', onAbort);
      };
      const onAbort = (): void => {
        stopAsking();
        reject(signal.reason);
      };
      signal.addEventListener('abort', onAbort);
      this.#dials.set(key, (accepted) => {
        stopAsking();
        resolve(accepted);
      });
      ask(limits.minBackoffMs);
    });
  }

  #onOpen({ id, from, to }: Extract<Packet, { type: 'open' }>): void {
    const peer = this.context.peers.indexOf(from);
    if (peer < 0 || to !== this.context.bank) this.context.refuse('stray', null);
    else this.#send(from, { type: 'accept', id: this.#idFor(nonceOf(id), peer), from: to });
  }

  #onPiece({ id, fromDialer, piece }: Extract<Packet, { type: 'piece' }>, size: number): void {
    const key = keyOf(id, !fromDialer);
    const formerPeer = this.#closed.get(key);
    if (formerPeer !== undefined) {
      this.#send(formerPeer, { type: 'close', id, fromDialer: !fromDialer });
      return;
    }
    const open = this.#connections.get(key) ?? (fromDialer && piece.next === 0 && this.#acceptConnection(id));
    if (!open || open.connection.destroyed) return;
    open.allowance -= size;
    if (open.allowance < 0) {
      open.connection.destroy();
      return;
    }
    if (piece.payload.length > 0) open.startTls?.();
    open.connection.receive(piece);
  }

  /** Returns the nonce followed by the cookie: the index of the peer, and a MAC of both. */
  #idFor(nonce: Uint8Array, peer: number): Uint8Array {
    const claim = Buffer.concat([nonce, Uint8Array.of(peer >> 8, peer)]);
    return Buffer.concat([claim, createHmac('sha256', this.#cookieSecret).update(claim).digest()], ID_BYTES);
  }

  /** Opens the server's side of a connection. Returns null if the id does not carry this end's cookie. */
  #acceptConnection(id: Uint8Array): OpenConnection | null {
    const peer = (id[NONCE_BYTES]! << 8) | id[NONCE_BYTES + 1]!;
    if (!timingSafeEqual(id, this.#idFor(nonceOf(id), peer))) return null;
    const bank = this.context.peers[peer]!;
    const open = this.#openConnection(id, bank, false);
    const { connection } = open;
    const inbound = this.accept({ host: bank, address: bank }, () => connection.destroy());
    connection.once('close', inbound.closed);
    const secured = (stream: SecureStream): void =>
      inbound.secured({
        ...withConnection(stream, connection),
        write(bytes) {
          // The link layer writes to an incoming connection only after admitting it.
          open.allowance = Number.POSITIVE_INFINITY;
          return stream.write(bytes);
        },
      });
    open.startTls = () => {
      open.startTls = undefined;
      // A server does not tell which stream a socket wraps, so each connection has a server of its own.
      const server = this.#tls.createServer(() => ({ secured }));
      server.on('tlsClientError', () => connection.destroy());
      server.emit('connection', connection);
    };
    return open;
  }

  #openConnection(id: Uint8Array, bank: string, isDialer: boolean): OpenConnection {
    const { limits, maxPieceBytes } = this.context;
    const key = keyOf(id, isDialer);
    const options = {
      maxPayloadBytes: maxPieceBytes - MAX_HEADER_BYTES,
      minTimeoutMs: limits.minBackoffMs,
      maxTimeoutMs: limits.maxBackoffMs,
    };
    const connection = new PipeConnection(
      options,
      (piece) => this.#send(bank, { type: 'piece', id, fromDialer: isDialer, piece }),
      () => {
        this.#connections.delete(key);
        this.#closed.set(key, bank);
        if (this.#closed.size > MAX_CLOSED) this.#closed.delete(this.#closed.keys().next().value!);
        this.#send(bank, { type: 'close', id, fromDialer: isDialer });
      },
    );
    const open = { connection, allowance: isDialer ? Number.POSITIVE_INFINITY : MAX_UNADMITTED_BYTES };
    this.#connections.set(key, open);
    return open;
  }

  /** Sends a packet, unless too much for that bank still waits in the pipe. A failure is reported, and is a loss. */
  #send(to: string, packet: Packet): void {
    const kind = packet.type === 'piece' ? 'piece' : 'other';
    const waiting = this.#waiting[kind];
    if ((waiting.get(to) ?? 0) >= MAX_WAITING_BYTES[kind]) return;
    const bytes = encodePacket(packet);
    const cost = Math.max(bytes.length, MIN_PACKET_COST);
    const count = (change: number) => waiting.set(to, (waiting.get(to) ?? 0) + change);
    const report = (cause: unknown) => this.context.refuse('pipe-failed', to, cause);
    try {
      const result = this.context.send(to, bytes) as Partial<PromiseLike<unknown>> | undefined;
      if (typeof result?.then !== 'function') return;
      count(cost);
      void Promise.resolve(result)
        .catch(report)
        .finally(() => count(-cost));
    } catch (cause) {
      report(cause);
    }
  }
}

/** Returns a stream that also closes the connection beneath it, at once. */
function withConnection(stream: SecureStream, connection: PipeConnection): SecureStream {
  return {
    ...stream,
    destroy() {
      stream.destroy();
      connection.destroy();
    },
  };
}
