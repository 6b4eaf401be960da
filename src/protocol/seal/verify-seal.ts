import { loadBls } from '../../crypto/bls/bls-load.js';
import { defaultSuite } from '../signing/default-suite.js';
import { readManifest, readSeal } from './documents.js';
import {
  checkPartitionSeals,
  checkPartitions,
  type PartitionsDocument,
  partitionsSummary,
  type VerifiedPartitions,
} from './partitions.js';
import { checkSeal, type VerifiedSeal } from './seal.js';

/**
 * Checks a seal document against a manifest document, offline: the manifest's keys and signatures, the certificates in
 * the seal, and every accusation in it. What a verified seal does and does not say: {@link checkSeal}.
 * These are the classical signatures alone: post-quantum ones are for `checkCosignatures` of `concordat/protocol`.
 *
 * @param manifest parsed JSON of any shape, e.g. of `manifest.json`
 * @param seal parsed JSON of any shape, e.g. of `seal.json`
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for documents that are none, `MANIFEST_…`,
 * `BLS_…` for a manifest that does not hold, `SEAL_…` for a seal that does not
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
 * const { epoch, signers, rehearsal } = await verifySeal(manifest, seal);
 * console.log(epoch, signers.length >= manifest.quorum, rehearsal); // 0 true true
 * ```
 */
export async function verifySeal(manifest: unknown, seal: unknown): Promise<VerifiedSeal> {
  const suite = defaultSuite(await loadBls());
  const verified = readManifest(manifest, suite);
  return checkSeal(verified, readSeal(seal, verified), suite);
}

/**
 * The seal over the seals of all partitions of a table, after checking them. It does not ask whose they are:
 * {@link verifyPartitions} does.
 *
 * @param parts the documents of each partition, in the order of their indexes
 * @throws as {@link verifyPartitions} does
 */
export async function sealOverSeals(
  parts: readonly Readonly<Record<'manifest' | 'seal', unknown>>[],
): Promise<PartitionsDocument> {
  const suite = defaultSuite(await loadBls());
  const partitions = parts.map((part) => ({ manifest: part?.manifest, seal: part?.seal }));
  const verified = checkPartitionSeals(readManifest(parts[0]?.manifest, suite), partitions, suite);
  return { ...partitionsSummary(verified), partitions: partitions as PartitionsDocument['partitions'] };
}

/**
 * Checks a seal over seals offline: complete, disjoint, of one epoch, and every seal valid. `checkPartitions` of
 * `concordat/protocol` says what that does not guarantee.
 *
 * @param manifest parsed JSON: the manifest of any one partition, from a source that you trust
 * @param document parsed JSON of any shape
 * @throws `PARTITIONS_…`, `PARTITION_…`, or as {@link verifySeal} does
 */
export async function verifyPartitions(manifest: unknown, document: unknown): Promise<VerifiedPartitions> {
  const suite = defaultSuite(await loadBls());
  return checkPartitions(readManifest(manifest, suite), document, suite);
}
