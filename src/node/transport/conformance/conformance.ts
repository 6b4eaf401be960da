import type { LinkOptions, PeerTransport } from '../types.js';
import { ADMISSION } from './admission.js';
import { DELIVERY } from './delivery.js';
import { Harness } from './harness.js';

/** One property of a transport, for any test runner. */
export interface ConformanceCase {
  /** The property, as a sentence. */
  readonly name: string;
  /** Rejects if it does not hold, with an `AssertionError` or what the transport threw. Closes what it opened. */
  readonly run: () => Promise<void>;
}

/**
 * The contract of a {@link PeerTransport} as cases. They bring their own banks and listen on 127.0.0.1; one opens 1,000 sockets.
 * For transports over TCP. Not guaranteed: that a handshake is sound, or that memory is bounded where `status` says so.
 * @param create makes the transport under test, not started
 * @param timeoutMs for which a case waits for one thing to happen; 30 s
 */
export function transportConformance(
  create: (options: LinkOptions) => PeerTransport | Promise<PeerTransport>,
  timeoutMs?: number,
): readonly ConformanceCase[] {
  return Object.entries({ ...DELIVERY, ...ADMISSION }).map(([name, body]) => ({
    name,
    run: () => Harness.run(create, body, timeoutMs),
  }));
}
