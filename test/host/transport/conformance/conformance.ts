import type { MessagePipe } from '../../../../src/host/transport/pipe/secure-transport.js';
import type { TcpOptions, TcpTransport } from '../../../../src/host/transport/types.js';
import { ADMISSION } from './admission.js';
import { DELIVERY } from './delivery.js';
import { Harness } from './harness.js';

/** One property of a transport. */
export interface ConformanceCase {
  /** The property, as a sentence. */
  readonly name: string;
  /**
   * Checks the property and closes what it opened. Rejects with an `AssertionError` or the transport's error.
   */
  readonly run: () => Promise<void>;
}

/**
 * Returns the test cases for the contract of a {@link PeerTransport}. They bring their
 * own banks. They cut, freeze and alter connections, pose as a bank, and open 1,000 idle connections. They
 * cannot show that a handshake is sound, or that memory is really bounded as `status` reports.
 * @param subject With `pipe`, the cases test `secureTransport` over a message pipe. The function is called
 * with a new name of letters, digits and hyphens for each bank, and its pipes must reach each other by these
 * names. With `tcp`, they test a transport on 127.0.0.1.
 * @param timeoutMs the time for which a case waits for each condition; 30 s by default
 */
export function transportConformance(
  subject:
    | { readonly pipe: (name: string) => MessagePipe | Promise<MessagePipe> }
    | { readonly tcp: (options: TcpOptions) => TcpTransport | Promise<TcpTransport> },
  timeoutMs?: number,
): readonly ConformanceCase[] {
  return Object.entries({ ...DELIVERY, ...ADMISSION }).map(([name, body]) => ({
    name,
    run: () => Harness.run(subject, body, timeoutMs),
  }));
}
