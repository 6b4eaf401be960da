import { toHex } from '../../../crypto/encoding/bytes.js';
import { getOrInsert } from '../../../data/maps.js';
import type { Transport } from '../../../host/transport/transport.js';
import type { MessageTransportFactory } from '../../../host/transport/types.js';
import { defer } from '../../../system/time.js';

/**
 * Creates one in-process transport for each of `hosts` hosts, for dry runs and tests. A message to a host
 * that is not listening is lost.
 */
export function localTransports(hosts: number): readonly Transport[] {
  const receivers = new Map<number, (from: number, bytes: Uint8Array) => void>();
  return Array.from({ length: hosts }, (_, index) => ({
    start: (receive) => void receivers.set(index, receive),
    send: (to, bytes) => defer(() => receivers.get(to)?.(index, bytes)),
    stop: () => void receivers.delete(index),
  }));
}

/**
 * Creates a transport in memory for the replicas and decisions of several banks in one process, for tests and
 * examples. Give all banks the same one. A message to a bank that is not running is lost.
 * @category Replication
 * @experimental
 */
export function localTransport(): MessageTransportFactory {
  const byManifest = new Map<string, readonly Transport[]>();
  return {
    links({ manifest, bank }) {
      const id = toHex(manifest.consortiumId);
      const transports = getOrInsert(byManifest, id, () => localTransports(manifest.size));
      return transports[manifest.indexOf(bank)]!;
    },
  };
}
