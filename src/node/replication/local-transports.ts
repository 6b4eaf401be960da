import type { Transport } from '../host/transport.js';

/**
 * Creates one in-process transport for each of `hosts` hosts, for dry runs and tests. A message to a host
 * that is not listening is lost.
 */
export function localTransports(hosts: number): readonly Transport[] {
  const receivers = new Map<number, (from: number, bytes: Uint8Array) => void>();
  return Array.from({ length: hosts }, (_, index) => ({
    start: (receive) => void receivers.set(index, receive),
    send: (to, bytes) => void setImmediate(() => receivers.get(to)?.(index, bytes)),
    stop: () => void receivers.delete(index),
  }));
}
