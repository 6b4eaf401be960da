import type { TcpOptions, TcpTransport } from '../../../../src/host/transport/types.js';

/** A transport under test. One that does not listen on a port has an address from its network instead. */
export interface TestTransport extends TcpTransport {
  readonly address?: string;
}

/** A proxy in front of one bank. Its address outlasts the bank's restarts, and it can read, alter or cut traffic. */
export interface Relay {
  readonly address: string;
  /** The number of connections that it has been asked for. */
  readonly connections: number;
  /** The address to forward to. New connections are closed while it is null. */
  target: string | null;
  /** Receives each chunk before it is forwarded, and may alter it. */
  tap: (chunk: Uint8Array) => void;
  /** Breaks all current connections, losing the data in flight. */
  cut(): void;
  /** Makes all current connections half-open: nothing is forwarded, and neither end sees the other close. */
  freeze(): void;
  close(): void;
}

/** A connection to a bank that performs no handshake. */
export interface RawSocket {
  readonly destroyed: boolean;
  write(bytes: Uint8Array): void;
  end(bytes: Uint8Array): void;
  destroy(): void;
}

/** The network of one case: TCP, or streams in memory. */
export interface TestNetwork {
  transport(options: TcpOptions): TestTransport | Promise<TestTransport>;
  relay(): Relay | Promise<Relay>;
  connect(address: string): RawSocket;
}
