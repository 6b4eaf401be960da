import { constants } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { connect, createSecureContext, createServer, type TLSSocket } from 'node:tls';
import { generateCertificate, rawKey } from './certificate.js';
import type { InboundConnection, OpenProvider, SecureStream } from './connection-provider.js';
import { BACKLOG } from './connection-provider.js';
import { linkTransport } from './link-transport.js';
import type { LinkOptions, PeerTransport } from './types.js';

const ALPN = 'concordat/1';

/**
 * Creates a transport over TLS 1.3 (RFC 8446). Each end authenticates with an ephemeral key, signed by its
 * identity key in the manifest, so there is no certificate to manage and no authority to trust. Nothing is
 * opened before `start`.
 *
 * It does not work through a proxy that terminates TLS, and does not hide the sizes or timing of messages.
 * @throws `LINK_OPTION`
 */
export function tlsTransport(options: LinkOptions): PeerTransport {
  return linkTransport('tls', openTls, options);
}

/** Opens a TLS 1.3 provider with mutual certificates and no session resumption. */
export const openTls: OpenProvider = async (listen, accept) => {
  const { key, cert, publicKey } = generateCertificate();
  const context = {
    key,
    cert,
    ca: cert,
    minVersion: 'TLSv1.3',
    secureOptions: constants.SSL_OP_NO_TICKET,
  } as const;
  // No certificate chain is required. The handshake still proves the key, and the link layer admits only
  // endorsed keys.
  const terms = { rejectUnauthorized: false, ALPNProtocols: [ALPN] };
  const secureContext = createSecureContext(context);
  const inbound = new Map<string, InboundConnection>();
  const nameOf = (socket: Socket) => `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;

  const server = createServer({ ...context, ...terms, requestCert: true }, (socket) => {
    const connection = inbound.get(nameOf(socket));
    const stream = secureStreamOf(socket);
    if (connection && stream) connection.secured(stream);
    else socket.destroy();
  });
  server.on('connection', (socket: Socket) => {
    const name = nameOf(socket);
    const connection = accept({ host: socket.remoteAddress ?? 'unknown', port: socket.remotePort ?? 0 }, () =>
      socket.destroy(),
    );
    inbound.set(name, connection);
    socket.on('close', () => {
      if (inbound.get(name) === connection) inbound.delete(name);
      connection.closed();
    });
  });
  server.on('tlsClientError', (_, socket) => socket.destroy());
  await once(server.listen({ ...listen, backlog: BACKLOG }), 'listening');
  // Counts a connection that could not be accepted, for example for lack of file descriptors. The port stays
  // open.
  server.on('error', () => accept({ host: 'unknown', port: 0 }, () => {}).closed());
  const { address: host, port } = server.address() as AddressInfo;

  return {
    key: publicKey,
    bound: { host, port },
    async dial(address, signal) {
      const socket = connect({ ...address, ...terms, secureContext });
      socket.on('error', () => socket.destroy());
      try {
        await once(socket, 'secureConnect', { signal });
        const stream = secureStreamOf(socket);
        if (!stream) throw new Error('another protocol, or no Ed25519 key');
        return stream;
      } catch (error) {
        socket.destroy();
        throw error;
      }
    },
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
};

function provenKey(socket: TLSSocket): Uint8Array | null {
  try {
    return rawKey(socket.getPeerX509Certificate()?.publicKey);
  } catch {
    return null; // Node.js cannot read this kind of key.
  }
}

function secureStreamOf(socket: TLSSocket): SecureStream | null {
  socket.on('error', () => socket.destroy());
  const key = provenKey(socket);
  if (!key || socket.alpnProtocol !== ALPN) return null;
  socket.setNoDelay(true);
  return {
    key,
    listen: ({ data, drain, closed }) =>
      socket.on('data', data).on('drain', drain).on('end', closed).on('close', closed),
    write: (bytes) => socket.write(bytes),
    destroy: () => socket.destroy(),
  };
}
