import type { TcpOptions, TcpTransport } from '../types.js';
import { ADMISSION } from './admission.js';
import { DELIVERY } from './delivery.js';
import { Harness } from './harness.js';

/** One property of a transport, for any test runner. */
export interface ConformanceCase {
  /** The property, as a sentence. */
  readonly name: string;
  /**
   * Checks the property and closes what it opened. Rejects with an `AssertionError` or the transport's error.
   */
  readonly run: () => Promise<void>;
}

/**
 * Returns the test cases for the contract of a transport over TCP. They bring their own banks and
 * listen on 127.0.0.1; one opens 1,000 sockets. They cannot show that a handshake is sound, or that memory is
 * really bounded as `status` reports.
 * @param create creates the transport under test, without starting it
 * @param timeoutMs the time for which a case waits for each condition; 30 s by default
 */
export function transportConformance(
  create: (options: TcpOptions) => TcpTransport | Promise<TcpTransport>,
  timeoutMs?: number,
): readonly ConformanceCase[] {
  return Object.entries({ ...DELIVERY, ...ADMISSION }).map(([name, body]) => ({
    name,
    run: () => Harness.run(create, body, timeoutMs),
  }));
}
