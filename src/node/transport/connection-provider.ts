import { isIPv6 } from 'node:net';
import { badOption } from './link-error.js';

/**
 * The length of the TCP accept queue, subject to the system's own limit. When the queue is full, the system
 * drops further connections, even from banks, and the transport cannot count them. The default of Node.js is
 * 511.
 */
export const BACKLOG = 4096;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export const formatAddress = ({ host, port }: Address): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

/**
 * Parses `host:port` or `[v6]:port`.
 * @throws `LINK_OPTION`
 */
export function parseAddress(text: string, option: string, lowestPort = 1): Address {
  const [, v6, name, digits] = /^(?:\[(.+)\]|([\w.-]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = v6 && isIPv6(v6) ? v6 : name;
  const port = Number(digits);
  if (!host || port < lowestPort || port > 65_535) throw badOption(option, 'must be host:port or [v6]:port');
  return { host, port };
}

/** An encrypted byte stream to the holder of the secret for `key`. */
export interface SecureStream {
  /** The 32-byte Ed25519 key that the handshake proved. */
  readonly key: Uint8Array;
  /** Starts reading. No callback is called before this returns. */
  listen(events: { data(bytes: Uint8Array): void; drain(): void; closed(): void }): void;
  /**
   * Writes the bytes. Returns false if the caller should wait for `drain` before writing more. Never throws.
   */
  write(bytes: Uint8Array): boolean;
  /** Ends the connection at once. */
  destroy(): void;
}

/** The callbacks for an incoming connection, from the moment that TCP accepts it. */
export interface InboundConnection {
  /** Called when the handshake has completed. */
  secured(pipe: SecureStream): void;
  /** Called when the connection has closed. */
  closed(): void;
}

/**
 * The part that differs between TLS and libp2p: a listening port, and handshakes under an ephemeral key. It
 * knows nothing about banks.
 */
export interface ConnectionProvider {
  /** The 32-byte public link key. */
  readonly key: Uint8Array;
  readonly bound: Address;
  /** Connects to an address. Rejects if the signal aborts. */
  dial(address: Address, signal: AbortSignal): Promise<SecureStream>;
  close(): Promise<void>;
}

/** Opens a port. `accept` is called for each incoming connection before any of its bytes are processed. */
export type OpenProvider = (
  listen: Address,
  accept: (from: Address, destroy: () => void) => InboundConnection,
) => Promise<ConnectionProvider>;
