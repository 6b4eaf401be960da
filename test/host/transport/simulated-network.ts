/**
 * A network for real links that needs no sockets, so that days can pass on a fake clock. It uses the global
 * timers and `performance.now()`, which the caller fakes. It encrypts nothing, but counts what TLS 1.3 and
 * TCP over IPv4 and Ethernet would add to each write. It does not count the handshakes of TCP and TLS.
 */

import { randomBytes } from 'node:crypto';
import type { Accept, SecureStream } from '../../../src/host/transport/connection-provider.js';
import { type LinkLimits, linkLimits } from '../../../src/host/transport/limits.js';
import { LinkTransport } from '../../../src/host/transport/link-transport.js';
import { SharedPort } from '../../../src/host/transport/port.js';
import { TLS_RECORD_BYTES } from '../../../src/host/transport/tls-endpoint.js';
import { OWN_TRANSPORT, type TransportFactory } from '../../../src/host/transport/types.js';

/** The header, content type and authentication tag of a TLS record. */
const TLS_OVERHEAD_BYTES = 22;
/** The payload of a full TCP segment with timestamps. */
const SEGMENT_BYTES = 1448;
/** The Ethernet, IPv4 and TCP headers of a packet, with timestamps. */
const HEADER_BYTES = 66;

/** The link layer of one release. */
export interface LinkLayer {
  readonly LinkTransport: typeof LinkTransport;
  readonly SharedPort: typeof SharedPort;
}

type StreamEvents = Parameters<SecureStream['listen']>[0];

/** What one bank has put on the wire towards another, including headers and TCP's acknowledgements. */
export interface WireTraffic {
  bytes: number;
  packets: number;
}

interface Connection {
  isDead: boolean;
  /** The callbacks of each end, by its bank. */
  readonly ends: Map<string, StreamEvents>;
}

/** The path between two banks. Its settings may change at any time. */
export class SimulatedPath {
  latencyMs = 20;
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** The most bytes that arrive at once. A broker's messages may be larger than a TLS record. */
  chunkBytes = TLS_RECORD_BYTES;
  /** The silence after which a connection is forgotten, and whether its ends are then told. */
  idle = { ms: Number.POSITIVE_INFINITY, closes: false };
  /** The size above which a write vanishes, so that nothing more arrives in its direction. */
  maxBytes = Number.POSITIVE_INFINITY;
  /** The banks that cannot be dialed. */
  unreachable: readonly string[] = [];
  /** The times at which a connection was opened, and at which one was forgotten for its silence. */
  readonly opened: number[] = [];
  readonly forgotten: number[] = [];
  readonly #connections = new Set<Connection>();
  readonly #traffic = new Map<string, WireTraffic>();

  constructor(readonly banks: readonly [string, string]) {
    for (const bank of banks) this.#traffic.set(bank, { bytes: 0, packets: 0 });
  }

  /** Returns the traffic so far from one of the two banks. */
  trafficFrom(bank: string): WireTraffic {
    return { ...this.#traffic.get(bank)! };
  }

  /** Drops all connections, and tells only the given banks. */
  drop(told: readonly string[] = []): void {
    for (const connection of [...this.#connections]) this.#drop(connection, told);
  }

  /** Opens a connection, and returns a function that gives a bank its end, with its peer's key. */
  connect(): (bank: string, key: Uint8Array) => SecureStream {
    const connection: Connection = { isDead: false, ends: new Map() };
    this.#connections.add(connection);
    this.opened.push(performance.now());
    let idleTimer: NodeJS.Timeout | undefined;
    const expire = (): void => {
      if (connection.isDead) return;
      this.forgotten.push(performance.now());
      this.#drop(connection, this.idle.closes ? this.banks : []);
    };

    return (bank, key) => {
      const peer = this.banks.find((each) => each !== bank)!;
      let freeAt = 0;
      let isStalled = false;
      const carry = (length: number, arrive: (events: StreamEvents) => void): void => {
        if (isStalled) return;
        freeAt = Math.max(freeAt, performance.now()) + (1000 * length) / this.bytesPerSecond;
        const delayMs = freeAt - performance.now() + this.latencyMs;
        setTimeout(() => connection.isDead || arrive(connection.ends.get(peer)!), delayMs);
      };
      return {
        key,
        listen: (events) => void connection.ends.set(bank, events),
        write: (bytes) => {
          this.#count(bank, peer, bytes.length);
          isStalled ||= bytes.length > this.maxBytes;
          clearTimeout(idleTimer);
          if (Number.isFinite(this.idle.ms)) idleTimer = setTimeout(expire, this.idle.ms);
          for (let at = 0; at < bytes.length; at += this.chunkBytes) {
            const chunk = bytes.subarray(at, at + this.chunkBytes);
            carry(chunk.length, (events) => events.data(chunk));
          }
          return true;
        },
        destroy: () => {
          clearTimeout(idleTimer);
          carry(0, () => this.#drop(connection, [peer]));
        },
      };
    };
  }

  #drop(connection: Connection, told: readonly string[]): void {
    connection.isDead = true;
    this.#connections.delete(connection);
    for (const bank of told) connection.ends.get(bank)?.closed('closed');
  }

  /** Counts one write. The receiver acknowledges every second segment and the last, in packets of their own. */
  #count(sender: string, receiver: string, length: number): void {
    const encrypted = length + TLS_OVERHEAD_BYTES * Math.ceil(length / TLS_RECORD_BYTES);
    const segments = Math.ceil(encrypted / SEGMENT_BYTES);
    this.#add(sender, segments, encrypted);
    this.#add(receiver, Math.ceil(segments / 2), 0);
  }

  #add(bank: string, packets: number, payloadBytes: number): void {
    const traffic = this.#traffic.get(bank)!;
    traffic.packets += packets;
    traffic.bytes += payloadBytes + packets * HEADER_BYTES;
  }
}

/** Connects any number of banks, each pair by a path of its own. */
export class SimulatedNetwork {
  readonly #paths = new Map<string, SimulatedPath>();
  readonly #listeners = new Map<string, { readonly key: Uint8Array; readonly accept: Accept }>();

  /** @param banks the banks that are dialed; a manifest may have more */
  constructor(private readonly banks: readonly string[]) {}

  get paths(): SimulatedPath[] {
    return [...this.#paths.values()];
  }

  pathBetween(one: string, other: string): SimulatedPath {
    const name = [one, other].sort().join(' ');
    if (!this.#paths.has(name)) this.#paths.set(name, new SimulatedPath([one, other]));
    return this.#paths.get(name)!;
  }

  /** Creates the transport of one run of a bank, by default with this release's link layer. */
  transportOf(
    bank: string,
    limits: Partial<LinkLimits> = {},
    layer: LinkLayer = { LinkTransport, SharedPort },
  ): TransportFactory {
    const key = randomBytes(32);
    const port = new layer.SharedPort({
      limits: linkLimits(limits),
      addressOf: (peer) => (this.banks.includes(peer) ? peer : null),
      open: async (accept) => {
        this.#listeners.set(bank, { key, accept });
        return {
          key,
          bound: null,
          dial: async (peer) => this.#dial(bank, key, peer),
          close: async () => void this.#listeners.delete(bank),
        };
      },
    });
    return { [OWN_TRANSPORT]: true, links: (membership) => new layer.LinkTransport(port, membership) };
  }

  #dial(bank: string, key: Uint8Array, peer: string): SecureStream {
    const path = this.pathBetween(bank, peer);
    const listener = this.#listeners.get(peer);
    if (!listener || path.unreachable.includes(peer)) throw new Error('the connection was refused');
    const endOf = path.connect();
    const far = endOf(peer, key);
    listener.accept({ host: bank, address: bank }, far.destroy).secured(far);
    return endOf(bank, listener.key);
  }
}
