import { isIPv6 } from 'node:net';
import { badOption } from './link-error.js';

/**
 * Connections that the system may hold until the node takes them; it grants no more than its own bound. What comes beyond is
 * dropped there, a bank's call like any other, and is in no count of ours. Node's default is 511.
 */
export const BACKLOG = 4096;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export const formatAddress = ({ host, port }: Address): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

/** Reads `host:port` or `[v6]:port`. @throws `LINK_OPTION` */
export function parseAddress(text: string, option: string, lowestPort = 1): Address {
  const [, v6, name, digits] = /^(?:\[(.+)\]|([\w.-]+)):(\d{1,5})$/.exec(text) ?? [];
  const [host, port] = [v6 && isIPv6(v6) ? v6 : name, Number(digits)];
  if (!host || port < lowestPort || port > 65_535) throw badOption(option, 'must be host:port or [v6]:port');
  return { host, port };
}

/** An encrypted stream of bytes to whoever has the secret of `key`. */
export interface SecureStream {
  /** The Ed25519 key that the handshake proved, 32 bytes. */
  readonly key: Uint8Array;
  /** Begins to read; calls nothing before it has returned. */
  listen(events: { data(bytes: Uint8Array): void; drain(): void; closed(): void }): void;
  /** Takes the bytes; false if no more should be written until `drain`. Never throws. */
  write(bytes: Uint8Array): boolean;
  /** Ends the connection at once. */
  destroy(): void;
}

/** A caller, from the moment that TCP accepts it. */
export interface InboundConnection {
  /** Its handshake is done. */
  secured(pipe: SecureStream): void;
  /** Its connection has closed. */
  closed(): void;
}

/** What differs between transports: an open port, and handshakes under a key made for the occasion. Knows nothing of banks. */
export interface ConnectionProvider {
  /** The public link key, 32 bytes. */
  readonly key: Uint8Array;
  readonly bound: Address;
  /** Rejects when the signal aborts. */
  dial(address: Address, signal: AbortSignal): Promise<SecureStream>;
  close(): Promise<void>;
}

/** Opens a port. `knock` is called for each connection before a byte of it is looked at. */
export type OpenProvider = (
  listen: Address,
  accept: (from: Address, destroy: () => void) => InboundConnection,
) => Promise<ConnectionProvider>;
