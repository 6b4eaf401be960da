// The body of `verifySeal`. It is only imported dynamically: a static import would make Vite warn in every user's build.

import { readSeal } from './documents.js';
import { checkSealWith, type Seal, type VerifiedSeal } from './seal.js';
import { loadFullVerifier, type Manifests, manifestsFor, type VerifyOptions } from './verifier.js';

/** Verifies a seal document, and returns its contents together with the decoded seal and its manifests. */
export async function verifySealDocument(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
): Promise<Manifests & { readonly seal: Seal; readonly verified: VerifiedSeal }> {
  const manifests = await manifestsFor(manifest, document, options);
  const { inForce, suite } = manifests;
  const seal = readSeal(document, inForce);
  if (seal.evidence.length === 0)
    return { ...manifests, seal, verified: checkSealWith(inForce, seal, suite, null) };
  const full = await loadFullVerifier();
  return { ...manifests, seal, verified: full.checkSeal(inForce, seal, full.suite) };
}
