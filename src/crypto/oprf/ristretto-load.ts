import { errorMessage } from '../../errors/error.js';
import { equalBytes } from '../encoding/bytes.js';
import { GENERATOR, ORDER, type Ristretto } from './ristretto.js';
import { nobleRistretto } from './ristretto-noble.js';
import { type SodiumModule, sodiumRistretto } from './ristretto-sodium.js';

/** The package's name is built at run time, so that a browser bundler neither resolves nor includes it. */
const sodiumPackage: string = ['libsodium', 'wrappers', 'sumo'].join('-');

/** Uses every function of libsodium that the backend calls, and compares the result with noble's. */
function passesSelfTest(group: Ristretto): boolean {
  const uniform = Uint8Array.from({ length: 64 }, (_, i) => 255 - i);
  const probe = (of: Ristretto): Uint8Array => {
    const element = of.fromUniform(uniform);
    return of.sum([4n, ORDER - 1n], [of.multiply(ORDER / 7n, element), element]);
  };
  const expected = probe(nobleRistretto);
  return (
    equalBytes(probe(group), expected) &&
    group.isElement(expected) &&
    equalBytes(group.multiplyBase(2n), nobleRistretto.add(GENERATOR, GENERATOR))
  );
}

/** The libsodium backend if the module loads and passes the self-test; otherwise noble, with the reason. */
export async function sodiumOrNoble(load: () => Promise<{ default: SodiumModule }>): Promise<Ristretto> {
  try {
    const sodium = (await load()).default;
    await sodium.ready;
    const group = sodiumRistretto(sodium);
    return passesSelfTest(group) ? group : { ...nobleRistretto, fallback: 'libsodium fails its self-test' };
  } catch (error) {
    const reason = errorMessage(error);
    return { ...nobleRistretto, fallback: `libsodium does not load: ${reason}` };
  }
}

/**
 * Loads the fastest backend that works: libsodium, or noble where libsodium does not load (as in a bundle for
 * the browser) or fails a self-test. Never rejects; `name` says which one it is, and `fallback` why it is not
 * libsodium. Only the `private` profile needs it.
 * @param prefer `'noble'` does not try libsodium
 */
export async function loadRistretto(prefer: Ristretto['name'] = 'sodium'): Promise<Ristretto> {
  if (prefer === 'noble') return nobleRistretto;
  return sodiumOrNoble(() => import(/* @vite-ignore */ /* webpackIgnore: true */ sodiumPackage));
}
