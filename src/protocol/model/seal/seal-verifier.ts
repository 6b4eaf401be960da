// The body of `verifySeal`. It is only imported dynamically: a static import would make Vite warn in every
// user's build.

import { readSeal } from './documents.js';
import { checkSeal, type VerifiedSeal } from './seal.js';
import { SEAL_OPTIONS, type VerifyOptions, verifierFor } from './verifier.js';

/** Verifies a seal document, and returns its contents. */
export async function verifySealDocument(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
): Promise<VerifiedSeal> {
  const { inForce, suite, guard } = await verifierFor(manifest, document, options, SEAL_OPTIONS);
  const seal = readSeal(document, inForce);
  const verified = checkSeal(inForce, seal, suite);
  return { ...verified, ...guard?.admitSeal(seal) };
}
