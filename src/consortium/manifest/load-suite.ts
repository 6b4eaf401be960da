import { loadBls } from '../../crypto/bls/load.js';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import { defaultSuite, type Suite } from '../signing/suite.js';
import type { Profile } from './parameters.js';

/**
 * Loads the fastest cryptographic backends that work on this platform. It never rejects: where a native
 * backend does not load, as in a browser, plain JavaScript gives the same bytes more slowly.
 *
 * @param options `profile` is the consortium's privacy profile. Under `private` it also loads libsodium,
 * which makes the OPRF several times faster.
 * @category Hosting a bank
 * @experimental
 */
export async function loadSuite(options: { readonly profile?: Profile | undefined } = {}): Promise<Suite> {
  return defaultSuite(await loadBls(), options.profile === 'private' ? await loadRistretto() : undefined);
}
