// Compares the processor time and the bytes of `tlsTransport` and `secureTransport`. Both banks run in this
// process, so the time is that of sender and receiver together, without a NATS server's own.
// Run after `npm run build`: node tools/measurements/transports.mjs [host:port of a NATS server]
import { subscribe } from 'node:diagnostics_channel';
import { EventEmitter, once } from 'node:events';
import { resolve } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { secureTransport, tlsTransport } from '../../dist/node/index.js';
import { importTypeScript } from '../import-typescript.mjs';

const { testBanks } = await importTypeScript(
  resolve(import.meta.dirname, '../../test/host/transport/conformance/test-banks.ts'),
);
const { manifest, secrets } = await testBanks();
const sockets = [];
subscribe('net.server.socket', ({ socket }) => sockets.push(socket));
let pipeBytes = 0;
/** Returns the bytes so far in both directions, without the headers of TCP, IP and NATS. */
const carried = () =>
  sockets.reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, pipeBytes);

function overPipe(send, onMessage) {
  return secureTransport({
    onMessage,
    send(to, bytes) {
      pipeBytes += bytes.length;
      send(to, bytes);
    },
  });
}

async function measure(name, createTransport) {
  const arrivals = new EventEmitter();
  const links = [];
  for (const bank of ['b', 'a']) {
    const transport = await createTransport(links[0]?.status().listening);
    links.unshift(transport.links({ manifest, bank, identity: secrets(bank), dial: bank === 'a' }));
    await links[0].start(() => arrivals.emit(bank));
  }
  const [a, b] = links;
  const run = async (label, rounds, size, answerSize) => {
    const [message, answer] = [size, answerSize].map((length) => new Uint8Array(length));
    const bytesBefore = carried();
    const timeBefore = process.cpuUsage();
    for (let round = 0; round < rounds; round++) {
      a.send(1, message);
      await once(arrivals, 'b');
      b.send(0, answer);
      await once(arrivals, 'a');
    }
    const { user, system } = process.cpuUsage(timeBefore);
    const payload = rounds * (size + answerSize);
    const overhead = carried() - bytesBefore - payload;
    return `${name}, ${label}: ${(payload / (user + system)).toFixed(1)} MB a processor second, ${((user + system) / rounds / 2).toFixed(0)} µs and ${(overhead / rounds / 2).toFixed(0)} extra bytes a message (${((100 * overhead) / payload).toFixed(2)}%)`;
  };
  await run('warming up', 8, 1 << 22, 0);
  await run('warming up', 2000, 200, 200);
  console.log(await run('4 MiB', 64, 1 << 22, 0));
  console.log(await run('200 bytes', 5000, 200, 200));
  await Promise.all(links.map((each) => each.stop()));
  sockets.length = 0;
}

await measure('TLS', (b) => tlsTransport({ listen: '127.0.0.1:0', peers: b ? { b } : {} }));

const broker = new EventEmitter();
await measure('pipe in memory', () =>
  overPipe(
    (to, bytes) => broker.emit(to, bytes),
    (handler, bank) => broker.on(bank, handler),
  ),
);

if (process.argv[2]) {
  const nats = await connect({ servers: process.argv[2] });
  await measure('NATS', () =>
    overPipe(
      (to, bytes) => nats.publish(to, bytes),
      (handler, bank) => nats.subscribe(bank, { callback: (_, { data }) => handler(data) }),
    ),
  );
  await nats.close();
}
