import type { PartitionsDocument, VerifiedPartitions } from './partitions.js';
import type { VerifiedSeal } from './seal.js';

/** Loads the checks and their cryptography on first use, which keeps `import 'concordat'` fast. */
async function loadVerifier() {
  const [{ loadBls }, { defaultSuite }, documents, seals, partitions] = await Promise.all([
    import('../../crypto/bls/load.js'),
    import('../signing/suite.js'),
    import('./documents.js'),
    import('./seal.js'),
    import('./partitions.js'),
  ]);
  return { suite: defaultSuite(await loadBls()), ...documents, ...seals, ...partitions };
}

/**
 * Verifies a seal document against a manifest document, offline: the manifest's keys and signatures, the
 * certificates in the seal, and all its evidence. `checkSeal` of `concordat/protocol` lists what a valid seal guarantees. Only
 * classical signatures are verified; for post-quantum ones use `checkCosignatures` of `concordat/protocol`.
 *
 * @param manifest parsed JSON of any shape, such as that of `manifest.json`
 * @param seal parsed JSON of any shape, such as that of `seal.json`
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for a malformed document, `MANIFEST_…`
 * or `BLS_…` for an invalid manifest, and `SEAL_…` for an invalid seal
 * @example
 * ```ts
 * import { Dataset, defineSchema, reconcile, verifySeal } from 'concordat';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const dataset = Dataset.fromObjects(schema, [{ account: 1, balance: '12.50' }]);
 * const datasets = { north: dataset, south: dataset, east: dataset, west: dataset };
 * const { manifest, seal } = await reconcile({ schema, datasets });
 *
 * const { epoch, signers, dryRun } = await verifySeal(manifest, seal);
 * console.log(epoch, signers.length >= manifest.quorum, dryRun); // 0 true true
 * ```
 */
export async function verifySeal(manifest: unknown, seal: unknown): Promise<VerifiedSeal> {
  const { suite, readManifest, readSeal, checkSeal } = await loadVerifier();
  const verified = readManifest(manifest, suite);
  return checkSeal(verified, readSeal(seal, verified), suite);
}

/**
 * Verifies the seals of all partitions of a table, and combines them into one document, a "seal over seals".
 * It trusts the first manifest; use {@link verifyPartitions} to verify the result against a manifest that you
 * trust.
 *
 * @param parts the documents of each partition, by index
 * @throws the errors of {@link verifyPartitions}
 */
export async function sealOverSeals(
  parts: readonly Readonly<Record<'manifest' | 'seal', unknown>>[],
): Promise<PartitionsDocument> {
  const { suite, readManifest, checkPartitionSeals, partitionsSummary } = await loadVerifier();
  const partitions = parts.map((part) => ({ manifest: part?.manifest, seal: part?.seal }));
  const verified = checkPartitionSeals(readManifest(parts[0]?.manifest, suite), partitions, suite);
  return { ...partitionsSummary(verified), partitions: partitions as PartitionsDocument['partitions'] };
}

/**
 * Verifies a seal over seals offline: the partitions are complete and disjoint, and their seals are valid and
 * of one epoch. `checkPartitions` of `concordat/protocol` lists what this does not guarantee.
 *
 * @param manifest the parsed JSON manifest of any one partition, from a source that you trust
 * @param document parsed JSON of any shape
 * @throws `PARTITIONS_…`, `PARTITION_…`, or the errors of {@link verifySeal}
 */
export async function verifyPartitions(manifest: unknown, document: unknown): Promise<VerifiedPartitions> {
  const { suite, readManifest, checkPartitions } = await loadVerifier();
  return checkPartitions(readManifest(manifest, suite), document, suite);
}
