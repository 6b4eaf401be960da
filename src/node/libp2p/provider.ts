import { lookup } from 'node:dns/promises';
import { noise } from '@chainsafe/libp2p-noise';
import { yamux } from '@chainsafe/libp2p-yamux';
import { tcp } from '@libp2p/tcp';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import { createLibp2p, type Libp2p, type Libp2pOptions } from 'libp2p';
import type { InboundConnection, SecureStream } from '../transport/connection-provider.js';
import {
  type Address,
  BACKLOG,
  callerAt,
  formatAddress,
  type OpenTcp,
  parseAddress,
} from '../transport/tcp.js';

type Connection = Awaited<ReturnType<Libp2p['dial']>>;
type Socket = Parameters<ReturnType<NonNullable<Libp2pOptions['connectionProtector']>>['protect']>[0] & {
  remoteAddr: Multiaddr;
};
type Stream = Awaited<ReturnType<Connection['newStream']>>;

const PROTOCOL = '/concordat/1';
/**
 * A value so high that it disables libp2p's own limits. The link layer's limits apply instead, and each has
 * its own reason in reports.
 */
const UNLIMITED = 2 ** 31 - 1;
/** The number of bytes that the other end may send before the link layer's first write to the connection. */
const MAX_UNADMITTED_BYTES = 2048;
/** The limit on write buffers below the stream: twice the largest window of yamux. */
const BUFFER_BYTES = 1 << 25;

/** Opens a libp2p provider that uses one stream for each connection. */
export const openLibp2p: OpenTcp = async (listen, accept) => {
  polyfillWithResolvers();
  const sockets = new Map<string, { caller: InboundConnection | null; secured: boolean; lift(): void }>();
  const nameOf = ({ direction, remoteAddr }: Socket | Connection) =>
    `${direction} ${formatAddress(addressOf(remoteAddr))}`;
  const own = await multiaddrOf(listen);
  const node = await createLibp2p({
    start: false,
    addresses: { listen: [own.toString()] },
    transports: [
      tcp({ backlog: BACKLOG, inboundSocketInactivityTimeout: 0, outboundSocketInactivityTimeout: 0 }),
    ],
    connectionEncrypters: [noise()],
    streamMuxers: [boundedYamux],
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxConnections: UNLIMITED,
      maxIncomingPendingConnections: UNLIMITED,
      inboundConnectionThreshold: UNLIMITED,
      maxParallelDials: UNLIMITED,
      maxDialQueueLength: UNLIMITED,
      inboundUpgradeTimeout: 120_000, // The same as the TLS default of Node.js.
    },
    // This is the only hook that sees a connection in either direction before its first byte.
    connectionProtector: () => ({
      async protect(socket: Socket) {
        const name = nameOf(socket);
        const caller =
          socket.direction === 'inbound'
            ? accept(callerAt(addressOf(socket.remoteAddr)), () => socket.abort(new Error('refused')))
            : null;
        const entry = { caller, secured: false, lift: limitUntilAdmitted(socket) };
        sockets.set(name, entry);
        socket.addEventListener('close', () => {
          if (sockets.get(name) === entry) sockets.delete(name);
          caller?.closed();
        });
        return socket;
      },
    }),
  });
  // Every outsider and every restart has a new peer id, so the peer store would grow without bound. Deleting
  // fails only while the node stops.
  node.addEventListener(
    'peer:disconnect',
    ({ detail }) => void node.peerStore.delete(detail).catch(() => {}),
  );
  await node.handle(PROTOCOL, (stream, connection) => {
    const entry = sockets.get(nameOf(connection));
    const pipe = entry && !entry.secured && secureStreamOf(stream, connection, entry.lift);
    if (!pipe || !entry.caller) return connection.abort(new Error('refused'));
    entry.secured = true;
    entry.caller.secured(pipe);
  });
  await node.start();

  /**
   * The dials in progress. libp2p merges concurrent dials of one address, but each manifest needs its own
   * connection.
   */
  const dials = new Map<string, Promise<Connection>>();
  return {
    key: node.peerId.publicKey!.raw,
    bound: formatAddress({
      host: addressOf(own).host,
      port: listen.port || addressOf(node.getMultiaddrs()[0]!).port,
    }),
    async dial(address, signal) {
      const target = await multiaddrOf(parseAddress(address, 'address'));
      const name = target.toString();
      while (dials.has(name)) await Promise.allSettled([dials.get(name)]);
      signal.throwIfAborted();
      dials.set(
        name,
        node.dial(target, { signal, force: true }).finally(() => dials.delete(name)),
      );
      const connection = await dials.get(name)!;
      const entry = sockets.get(nameOf(connection));
      try {
        const pipe = secureStreamOf(
          await connection.newStream(PROTOCOL, { signal }),
          connection,
          entry?.lift,
        );
        if (!pipe) throw new Error('no Ed25519 key');
        return pipe;
      } catch (error) {
        connection.abort(new Error('refused'));
        throw error;
      }
    },
    close: async () => node.stop(),
  };
};

/**
 * Aborts a connection that sends more than a handshake needs, before libp2p processes it. Returns a function
 * that lifts the limit.
 */
function limitUntilAdmitted(socket: Socket): () => void {
  let left = MAX_UNADMITTED_BYTES;
  socket.maxWriteBufferLength = BUFFER_BYTES;
  socket.addEventListener('message', (event) => {
    left -= event.data.byteLength;
    if (left >= 0) return;
    event.stopImmediatePropagation();
    socket.abort(new Error('refused'));
  });
  return () => {
    left = Number.POSITIVE_INFINITY;
  };
}

/** Returns a multiplexer that allows one stream, opened by the dialer. */
function boundedYamux() {
  const factory = yamux()();
  factory.createStreamMuxer = (encrypted) => {
    encrypted.maxWriteBufferLength = BUFFER_BYTES;
    const maxInboundStreams = encrypted.direction === 'inbound' ? 1 : 0;
    return yamux({ enableKeepAlive: false, maxInboundStreams })().createStreamMuxer(encrypted);
  };
  return factory;
}

/**
 * Makes a stream send a window update only after it has read 64 KiB, a quarter of the smallest window, as the
 * yamux specification allows. libp2p's yamux otherwise answers every frame with an update, which doubles the
 * cost of small messages. `sendWindowUpdate` is not part of libp2p's interface; if it is missing, only the
 * saving is lost.
 */
function batchWindowUpdates(stream: Stream & { sendWindowUpdate?: () => void }): void {
  const update = stream.sendWindowUpdate?.bind(stream);
  if (!update) return;
  let read = 0;
  stream.addEventListener('message', ({ data }) => {
    read += data.byteLength;
  });
  stream.sendWindowUpdate = () => {
    if (read < 1 << 16) return;
    read = 0;
    update();
  };
}

/**
 * Adapts a libp2p stream to the link layer. Returns null unless the peer has an Ed25519 key.
 * @param onWrite called on every write; the link layer writes to an incoming connection only after admitting
 * it
 */
function secureStreamOf(stream: Stream, connection: Connection, onWrite?: () => void): SecureStream | null {
  const { remotePeer } = connection;
  if (remotePeer.type !== 'Ed25519') return null;
  // Deferred, so that it never runs inside one of libp2p's own calls.
  const destroy = () => queueMicrotask(() => connection.abort(new Error('ended')));
  return {
    key: remotePeer.publicKey.raw,
    destroy,
    listen({ data, drain, closed }) {
      batchWindowUpdates(stream);
      stream.addEventListener('message', (event) => data(event.data.subarray()));
      // On `drain` the stream first sends its own buffer, which may fill it again.
      stream.addEventListener('drain', () => setImmediate(() => stream.writableNeedsDrain || drain()));
      stream.addEventListener('remoteCloseWrite', closed);
      stream.addEventListener('close', closed);
      connection.addEventListener('close', closed);
      if (stream.status !== 'open' || connection.status !== 'open') queueMicrotask(closed);
    },
    write(bytes) {
      onWrite?.();
      try {
        return stream.send(bytes);
      } catch {
        destroy();
        return false;
      }
    },
  };
}

/** Converts an address, resolving its name like any socket would, including through the hosts file. */
async function multiaddrOf({ host, port }: Address): Promise<Multiaddr> {
  const { address, family } = await lookup(host);
  return multiaddr(`/ip${family}/${address}/tcp/${port}`);
}

function addressOf(address: Multiaddr): Address {
  const part = (pattern: RegExp) => address.getComponents().find(({ name }) => pattern.test(name))?.value;
  return { host: part(/^ip[46]$/) ?? 'unknown', port: Number(part(/^tcp$/)) };
}

function polyfillWithResolvers(): void {
  if (Object.hasOwn(Promise, 'withResolvers')) return;
  const value = () => {
    const resolvers = {};
    const promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
    return { promise, ...resolvers };
  };
  Object.defineProperty(Promise, 'withResolvers', { value, writable: true, configurable: true });
}
