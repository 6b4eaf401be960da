// The body of `verifySeal`. It is only imported dynamically: a static import would make Vite warn in every
// user's build.

import { readSeal } from './documents.js';
import { checkSeal, type VerifiedSeal } from './seal.js';
import { type VerifyOptions, verifyInForce } from './verifier.js';

/** Verifies a seal document, and returns its contents. */
export function verifySealDocument(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
): Promise<VerifiedSeal> {
  return verifyInForce(manifest, document, options, async ({ inForce, suite, markOf }) => {
    const verified = checkSeal(inForce, readSeal(document, inForce), suite);
    return { ...verified, ...markOf(verified.resolution) };
  });
}
