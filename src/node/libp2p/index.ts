/**
 * Links between banks over libp2p 3. They need optional packages.
 *
 * @packageDocumentation
 */

export { libp2pTransport } from './transport.js';
