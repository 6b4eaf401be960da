import { linkError } from './link-error.js';

/**
 * The first version of each runtime other than Node.js whose `node:tls` can carry the links. Before it, Bun fails every handshake
 * with an Ed25519 certificate, and Deno refuses the options of `TlsEndpoint`. Trying a handshake instead would need a timeout, because
 * under Bun 1.3 one over a stream never ends.
 */
const FIRST_VERSIONS = { Bun: '1.4.4', Deno: '2.8.0' };

/**
 * Refuses a runtime on which a bank would start, and then never link to another.
 * @throws `LINK_RUNTIME`
 */
export function expectTlsRuntime(versions: NodeJS.Dict<string> = process.versions): void {
  for (const [runtime, first] of Object.entries(FIRST_VERSIONS)) {
    const version = versions[runtime.toLowerCase()];
    if (version !== undefined && version.localeCompare(first, 'en', { numeric: true }) < 0)
      throw linkError(
        { code: 'LINK_RUNTIME', runtime, version },
        `${runtime} ${version} cannot make the TLS connections between banks. Use Node.js, or ${runtime} ${first} or later.`,
      );
  }
}
