/** Lets the cases run against `secureTransport`, over streams in memory between made-up addresses. */

import { EventEmitter, once } from 'node:events';
import type { Duplex } from 'node:stream';
import { secureTransport } from '../../../../src/host/transport/secure-transport.js';
import { type CreateCarrier, streamPair } from '../memory-streams.js';
import type { TestNetwork } from './network.js';
import { StreamRelay } from './relay.js';

export function streamNetwork(createCarrier: CreateCarrier): TestNetwork {
  const listeners = new Map<string, (stream: Duplex) => void>();
  const listen = (accept: (stream: Duplex) => void): string => {
    const address = `address-${listeners.size}`;
    listeners.set(address, accept);
    return address;
  };
  const connect = (address: string): Duplex => {
    const [near, far] = streamPair(createCarrier);
    listeners.get(address)!(far);
    return near;
  };
  return {
    transport({ peers, limits }) {
      const changes = new EventEmitter();
      const { accept, ...transport } = secureTransport({
        limits,
        async connect(bank, signal) {
          while (!peers[bank]) await once(changes, 'peers', { signal });
          return connect(peers[bank]!);
        },
      });
      return {
        ...transport,
        address: listen(accept),
        setPeers(addresses) {
          peers = addresses;
          changes.emit('peers');
        },
      };
    },
    relay() {
      const relay = new StreamRelay(connect);
      relay.address = listen((stream) => relay.accept(stream));
      return relay;
    },
    connect(address) {
      const stream = connect(address).resume();
      return stream.on('finish', () => stream.destroy());
    },
  };
}
