// The body of `verifySeal`. It is only imported dynamically: a static import would make Vite warn in every user's build.

import { readSeal } from './documents.js';
import { checkSealWith, type VerifiedSeal } from './seal.js';
import { loadFullVerifier, type VerifyOptions, verifyInForce } from './verifier.js';

/** Verifies a seal document, and returns its contents. */
export function verifySealDocument(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
): Promise<VerifiedSeal> {
  return verifyInForce(manifest, document, options, async ({ inForce, suite }) => {
    const seal = readSeal(document, inForce);
    if (seal.evidence.length === 0) return checkSealWith(inForce, seal, suite, null);
    const full = await loadFullVerifier();
    return full.checkSeal(inForce, seal, full.suite);
  });
}
