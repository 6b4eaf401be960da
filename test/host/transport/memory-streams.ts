import { Duplex } from 'node:stream';
import { type StreamTransport, secureTransport } from '../../../src/host/transport/secure-transport.js';

/** Returns the function that carries the chunks of one direction of a stream to `deliver`. */
export type CreateCarrier = (deliver: (chunk: Uint8Array) => void) => (chunk: Uint8Array) => void;

/** Delivers each chunk from within the write. */
export const direct: CreateCarrier = (deliver) => deliver;

const CHUNK_SIZES = [1, 2, 3, 5, 61, 1000, 16_411, 70_001];

/** Joins the chunks of one turn of the event loop, and splits them again without regard to TLS records. */
export const rechunking: CreateCarrier = (deliver) => {
  const held: Uint8Array[] = [];
  let count = 0;
  const flush = (): void => {
    let rest = Buffer.concat(held.splice(0));
    while (rest.length > 0) {
      const size = CHUNK_SIZES[count++ % CHUNK_SIZES.length]!;
      deliver(rest.subarray(0, size));
      rest = rest.subarray(size);
    }
  };
  return (chunk) => {
    if (held.push(chunk) === 1) setImmediate(flush);
  };
};

/** Returns the two ends of a stream in memory. One end closes shortly after the other. */
export function streamPair(createCarrier = direct): [Duplex, Duplex] {
  const endFacing = (other: () => Duplex): Duplex => {
    const carry = createCarrier((chunk) => other().push(chunk));
    return new Duplex({
      read() {},
      write(chunk, _, done) {
        carry(Buffer.from(chunk));
        done();
      },
      destroy(error, done) {
        setImmediate(() => other().destroy());
        done(error);
      },
    });
  };
  const ends: [Duplex, Duplex] = [endFacing(() => ends[1]), endFacing(() => ends[0])];
  return ends;
}

/** Returns a function that creates a bank's transport. The transports reach each other by name. */
export function memoryTransports(
  createCarrier = direct,
  createTransport = secureTransport,
): (bank: string) => StreamTransport {
  const transports = new Map<string, StreamTransport>();
  return (bank) => {
    const transport = createTransport({
      connect(peer) {
        const acceptor = transports.get(peer);
        if (!acceptor) throw new Error(`${peer} has not started`);
        const [near, far] = streamPair(createCarrier);
        acceptor.accept(far, bank);
        return near;
      },
    });
    transports.set(bank, transport);
    return transport;
  };
}
