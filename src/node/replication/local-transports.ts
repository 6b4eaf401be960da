import type { Transport } from '../host/transport.js';

/** Links among so many hosts in one process, by index: for rehearsals and tests. What is sent to a host that does not listen is lost. */
export function localTransports(hosts: number): readonly Transport[] {
  const receivers = new Map<number, (from: number, bytes: Uint8Array) => void>();
  return Array.from({ length: hosts }, (_, index) => ({
    start: (receive) => void receivers.set(index, receive),
    send: (to, bytes) => void setImmediate(() => receivers.get(to)?.(index, bytes)),
    stop: () => void receivers.delete(index),
  }));
}
