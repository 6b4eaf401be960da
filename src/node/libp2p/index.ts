/**
 * Links between banks over libp2p 3. They need optional packages.
 *
 * @module concordat/libp2p
 * @categoryDescription Transports
 * An alternative to `tlsTransport`, with the same options.
 */

export { libp2pTransport } from './transport.js';
