import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { SecureStream } from '../../../src/host/transport/connection-provider.js';
import {
  callerAt,
  formatAddress,
  type OpenTcp,
  parseAddress,
  tcpTransport,
} from '../../../src/host/transport/tcp.js';
import type { PeerTransport } from '../../../src/host/transport/types.js';
import { type LinkLimits, type Membership, tlsTransport } from '../../../src/node/index.js';
import { transportConformance } from './conformance/conformance.js';
import { Harness } from './conformance/harness.js';
import type { CreateTcp } from './conformance/tcp-network.js';
import { testBanks } from './conformance/test-banks.js';
import { direct, rechunking } from './memory-streams.js';

describe('over TLS', () => {
  for (const { name, run } of transportConformance({ tcp: tlsTransport })) it(name, run);
});

describe.each([
  ['deliver synchronously', direct],
  ['split and join chunks', rechunking],
])('over streams that %s', (_, streams) => {
  for (const { name, run } of transportConformance({ streams })) it(name, run);
});

const ignoring =
  (limits: Partial<LinkLimits>): CreateTcp =>
  (options) =>
    tlsTransport({ ...options, limits: { ...options.limits, ...limits } });

const altered =
  (change: (sound: PeerTransport) => Partial<PeerTransport>): CreateTcp =>
  (options) => {
    const factory = tlsTransport(options);
    return {
      ...factory,
      links(membership) {
        const sound = factory.links(membership);
        return new Proxy(change(sound) as PeerTransport, {
          get: (changed, name: 'stop') => changed[name] ?? sound[name]?.bind(sound),
        });
      },
    };
  };

const withMembership =
  (change: (membership: Membership) => Partial<Membership>): CreateTcp =>
  (options) => {
    const factory = tlsTransport(options);
    return { ...factory, links: (membership) => factory.links({ ...membership, ...change(membership) }) };
  };

const unencrypted: OpenTcp = async (listen, knock) => {
  const key = new Uint8Array(32);
  const pipeOf = (socket: Socket): SecureStream => ({
    key,
    listen: ({ data, drain, closed }) =>
      socket
        .on('data', data)
        .on('drain', drain)
        .on('error', () => {})
        .on('close', () => closed('closed')),
    write: (bytes) => socket.write(bytes),
    destroy: () => socket.destroy(),
  });
  const server = createServer((socket) =>
    knock(callerAt(listen), () => socket.destroy()).secured(pipeOf(socket)),
  );
  await once(server.listen(listen), 'listening');
  const bound = formatAddress({ ...listen, port: (server.address() as AddressInfo).port });
  return {
    key,
    bound,
    dial: async (address) => pipeOf(connect(parseAddress(address, ''))),
    close: async () => void server.close(),
  };
};

const { manifest, secrets } = await testBanks();
/** Believes the name that a caller gives. */
const credulous = withMembership(({ bank }) => ({ manifest, identity: secrets(bank as 'a') }));

const repeating = altered((sound) => ({
  send: (to, bytes) => [bytes, bytes].map((copy) => sound.send(to, copy)),
}));
const reordering = altered((sound) => ({
  send: (to, bytes) =>
    bytes.length === 1 ? setImmediate(() => sound.send(to, bytes)) : sound.send(to, bytes),
}));
const misnaming = altered((sound) => ({ start: (receive) => sound.start((_, bytes) => receive(0, bytes)) }));
const truncating = altered((sound) => ({ send: (to, bytes) => sound.send(to, bytes.subarray(0, 4 << 20)) }));
const swallowing = altered((sound) => ({
  send: (to, bytes) => bytes.length > 2000 || sound.send(to, bytes),
}));

describe('the suite fails a transport that', () => {
  it.each<[string, CreateTcp, string, string]>([
    ['repeats', repeating, 'broken connections', 'deep-equal'],
    ['reorders', reordering, 'in order', 'not as they were sent'],
    ['names the wrong sender', misnaming, 'in order', 'not as they were sent'],
    ['cuts messages at 4 MiB', truncating, 'arrive whole', 'not as they were sent'],
    ['loses a large message in silence', swallowing, 'over the limit', 'timed out waiting until "too-large"'],
    ['accepts a non-member', credulous, "stranger's key", 'a stranger got in'],
    [
      'does not encrypt',
      (options) => tcpTransport(unencrypted, options),
      'neither reads',
      'the network read it',
    ],
    ['queues without bound', ignoring({ maxQueuedBytes: 2 ** 30 }), 'bounded queue', 'over its bound'],
    ['keeps every caller', ignoring({ maxHandshakes: 2 ** 30 }), '1,000', 'over their bound'],
    [
      'keeps half-open links',
      ignoring({ silenceMs: 2 ** 30 }),
      'half-open',
      'timed out waiting until "silent"',
    ],
    [
      'waits for ever for a handshake',
      ignoring({ handshakeMs: 2 ** 30 }),
      'byte by byte',
      'timed out waiting until it is closed',
    ],
    [
      'logs nothing',
      withMembership(() => ({ onEvent: undefined })),
      'nonsense',
      'timed out waiting until "handshake"',
    ],
  ])('%s', async (_, create, property, failure) => {
    // Only the wait that must be in vain is cut short: on a busy machine one before it would otherwise fail first.
    const { until } = Harness.prototype;
    const spy = vi.spyOn(Harness.prototype, 'until').mockImplementation(function (
      this: Harness,
      what,
      holds,
    ) {
      return until.call(this, what, holds, `timed out waiting until ${what}`.includes(failure) ? 0 : 30_000);
    });
    onTestFinished(() => spy.mockRestore());
    const cases = transportConformance({ tcp: create }, 700);
    await expect(cases.find(({ name }) => name.includes(property))!.run()).rejects.toThrow(failure);
  });
});
