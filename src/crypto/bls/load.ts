import { errorMessage } from '../../errors/error.js';
import type { Bls } from './bls.js';
import { type BlstModule, blstBls } from './blst.js';
import { nobleBls } from './noble.js';
import { failedSelfTest } from './self-test.js';

/** The package's name is built at run time, so that a browser bundler neither resolves nor includes it. */
export const NATIVE_PACKAGE: string = ['@chainsafe', 'blst'].join('/');

const fallBack = (fallback: string): Bls => ({ ...nobleBls, fallback });

/**
 * Loads the fastest BLS backend that works. That is blst if its optional package is installed, has a binary
 * for this platform and passes a known-answer test, and noble otherwise. Never rejects: `name` identifies the
 * backend, and `fallback` says why blst is not used.
 * @param prefer `'noble'` does not try blst
 */
export async function loadBls(prefer: 'noble' | 'blst' = 'blst'): Promise<Bls> {
  if (prefer === 'noble') return nobleBls;
  let blst: BlstModule;
  try {
    const loaded: { default: BlstModule } = await import(
      /* @vite-ignore */ /* webpackIgnore: true */ NATIVE_PACKAGE
    );
    blst = loaded.default;
  } catch (error) {
    return fallBack(`blst does not load: ${errorMessage(error)}`);
  }
  const failed = failedSelfTest(blst);
  return failed === null ? blstBls(blst) : fallBack(`blst fails its self-test: ${failed}`);
}
