import { getFips } from 'node:crypto';
import { generateCertificate } from './certificate.js';
import { linkError } from './link-error.js';

/**
 * The first version of each runtime other than Node.js whose `node:tls` can carry the links. Before it, Bun
 * fails every handshake with an Ed25519 certificate, and Deno refuses the options of `TlsEndpoint`. Trying a
 * handshake instead would need a timeout, because under Bun 1.3 one over a stream never ends.
 */
const FIRST_VERSIONS = { Bun: '1.4.4', Deno: '2.8.0' };

/**
 * Refuses a runtime on which a bank would start, and then never link to another.
 * @throws `LINK_RUNTIME`
 */
export function expectTlsRuntime(versions: NodeJS.Dict<string> = process.versions): void {
  for (const [runtime, first] of Object.entries(FIRST_VERSIONS)) {
    const version = versions[runtime.toLowerCase()];
    if (version !== undefined && version.localeCompare(first, 'en', { numeric: true }) < 0) {
      throw linkError(
        { code: 'LINK_RUNTIME', runtime, version },
        `${runtime} ${version} cannot make the TLS connections between banks. Use Node.js, or ${runtime} ${first} or later.`,
      );
    }
  }
  if (getFips()) expectEd25519(versions.openssl ?? 'unknown');
}

/** Refuses a FIPS provider that lacks Ed25519, as that of RHEL 9 does. */
function expectEd25519(version: string): void {
  try {
    generateCertificate();
  } catch (cause) {
    const message = [
      `OpenSSL ${version} is in FIPS mode and refuses Ed25519, which the TLS connections between banks need.`,
      'Run the node outside FIPS mode, or with a FIPS provider that has Ed25519.',
    ].join(' ');
    throw linkError({ code: 'LINK_RUNTIME', runtime: 'OpenSSL', version }, message, cause);
  }
}
