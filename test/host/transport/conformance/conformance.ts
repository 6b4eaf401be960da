import { ADMISSION } from './admission.js';
import { DELIVERY } from './delivery.js';
import { Harness, type Subject } from './harness.js';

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
 * @param timeoutMs the time for which a case waits for each condition; 30 s by default
 */
export function transportConformance(subject: Subject, timeoutMs?: number): readonly ConformanceCase[] {
  return Object.entries({ ...DELIVERY, ...ADMISSION }).map(([name, body]) => ({
    name,
    run: () => Harness.run(subject, body, timeoutMs),
  }));
}
