import { linkError } from '../transport/link-error.js';
import { type OpenTcp, tcpTransport } from '../transport/tcp.js';
import type { TcpOptions, TcpTransport } from '../transport/types.js';

const INSTALL =
  'npm install libp2p@3.5.2 @libp2p/tcp@11.0.30 @chainsafe/libp2p-noise@17.0.0 @chainsafe/libp2p-yamux@8.0.1 @multiformats/multiaddr@13.0.3';

/**
 * Creates a transport over libp2p (TCP, Noise, yamux), with the options and behaviour of `tlsTransport`. The
 * peer id comes from an ephemeral key that the identity key in the manifest endorses. There is no discovery,
 * relay or other protocol.
 *
 * Starting its links loads the packages, or throws `LINK_PACKAGES`. On Node.js 20 it defines the global
 * `Promise.withResolvers`, which they need.
 * @throws `LINK_OPTION`
 * @example
 * ```ts
 * import { libp2pTransport } from 'concordat/libp2p';
 *
 * // Pass this to `openBank`, `openReplica` or `openDecisions`.
 * const transport = libp2pTransport({ listen: '0.0.0.0:7400', peers: { south: 'south.example:7400' } });
 * console.log(typeof transport.links); // function
 * ```
 * @category Transports
 * @experimental
 */
export function libp2pTransport(options: TcpOptions): TcpTransport {
  return tcpTransport(
    'libp2p',
    async (listen, accept) => (await loadLibp2p()).openLibp2p(listen, accept),
    options,
  );
}

/** @internal Loads the optional packages. @throws `LINK_PACKAGES` */
export async function loadLibp2p(): Promise<{ readonly openLibp2p: OpenTcp }> {
  try {
    return await import('./provider.js');
  } catch (cause) {
    if ((cause as { code?: unknown }).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
    throw linkError({ code: 'LINK_PACKAGES', install: INSTALL }, `links over libp2p need: ${INSTALL}`, cause);
  }
}
