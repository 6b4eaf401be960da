// Loads the verifier of examples/ with cached cryptography. Only that verifier sees the cached modules.
// It replaces modules, so only isolated and long tests may import it.
import { join } from 'node:path';
import * as bls from '@noble/curves/bls12-381.js';
import * as edwards from '@noble/curves/ed25519.js';
import { vi } from 'vitest';
import { cachedBls, cachedEd25519 } from './cached-noble.js';
import type { OptionalCheck } from './vectors.js';
import type { Verifier } from './verifiers.js';

/** The checks that the second verifier says it leaves out. */
export const OMITTED: readonly OptionalCheck[] = ['evidence', 'leaders', 'oprf', 'spelling', 'terms'];

export async function loadSecondVerifier(): Promise<Verifier> {
  vi.doMock('@noble/curves/bls12-381.js', () => ({ ...bls, bls12_381: cachedBls(bls.bls12_381) }));
  vi.doMock('@noble/curves/ed25519.js', () => ({ ...edwards, ed25519: cachedEd25519(edwards.ed25519) }));
  const verifier = await import(join(import.meta.dirname, '../../examples/verifier/verifier.mjs'));
  vi.doUnmock('@noble/curves/bls12-381.js');
  vi.doUnmock('@noble/curves/ed25519.js');
  return verifier;
}
