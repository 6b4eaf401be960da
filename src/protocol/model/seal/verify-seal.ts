import type { VerifiedSeal } from './seal.js';
import type { VerifyOptions } from './verifier.js';

/**
 * Verifies a seal against a manifest, offline: the manifest's keys and signatures, and the seal's
 * certificates. With at most f Byzantine banks, a valid seal shows that a quorum agreed on the inputs, that
 * an honest bank computed the result root from them, and that no other root is sealed for that epoch.
 *
 * The manifest must come from a source that you trust, because anybody can create a consortium with the same
 * names. Check `epoch` and `dryRun` yourself. A seal does not show that earlier epochs were sealed; for that,
 * compare its `parent` with the `next` of the previous one.
 *
 * @param manifest the parsed JSON of `manifest.json`
 * @param seal the parsed JSON of `seal.json`
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for a malformed document, `MANIFEST_…`
 * or `BLS_…` for an invalid manifest, `RECONFIGURATION_…` for an invalid reconfiguration, and `SEAL_…` for an
 * invalid seal. Three codes leave the document unverified without calling it invalid: `VERSION_UNSUPPORTED` if
 * this release cannot check its version, `EPOCH_SKIPPED` if a recovery among the `successors` skipped its
 * epoch, and `KEYS_RETIRED` if keys that they retire could have made it. See {@link VerifyOptions} for the
 * last two.
 * @example
 * ```ts
 * import { defineSchema, reconcile } from 'concordat';
 * import { verifySeal } from 'concordat/verify';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const copy = [{ account: 1, balance: '12.50' }];
 * const datasets = { north: copy, south: copy, east: copy, west: copy };
 * const { manifest, seal } = await reconcile({ schema, datasets });
 *
 * const { epoch, signers, dryRun } = await verifySeal(manifest, seal);
 * console.log(epoch, signers.length >= manifest.quorum, dryRun); // 0 true true
 * ```
 *
 * @category Seals
 * @stable
 */
export async function verifySeal(
  manifest: unknown,
  seal: unknown,
  options: VerifyOptions = {},
): Promise<VerifiedSeal> {
  // The cryptography is loaded on first use, which keeps `import 'concordat'` fast.
  const { verifySealDocument } = await import('./seal-verifier.js');
  return verifySealDocument(manifest, seal, options);
}
