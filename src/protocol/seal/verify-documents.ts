// The functions of `concordat/verify` other than `verifySeal`, which has its own file because the root entry exports it too.
import { expectList, expectObject } from '../../crypto/encoding/argument.js';
import type { PostQuantumImplementation } from '../../crypto/keys/post-quantum.js';
import type { VerifiedCosignatures } from './cosignatures.js';
import { readManifest } from './documents.js';
import type { PartitionsDocument, VerifiedPartitions } from './partitions.js';
import { checkReceiptWith, type VerifiedReceipt } from './receipts/claim.js';
import type { VerifiedSeal } from './seal.js';
import { loadFullVerifier, manifestsFor, type VerifyOptions } from './verifier.js';

/**
 * Verifies a receipt against a manifest, offline. A receipt proves what a sealed result says about one key. It has Merkle proofs
 * (RFC 9162) in COSE Receipts (RFC 9942) that f + 1 banks signed, so the seal itself is not needed.
 *
 * A valid receipt may say that its key is absent or undecided, and may be of any epoch. Check `key`, `epoch`, `claim.state` and
 * `dryRun` yourself. An undecided key is identified by only 64 bits. Receipts have no post-quantum signatures.
 *
 * @param manifest the parsed JSON of `manifest.json`, from a source that you trust
 * @param receipt the parsed JSON that `concordat receipt` wrote
 * @throws a `ConcordatError` with a code: `RECEIPT_…` or `MERKLE_…` for an invalid receipt, `VALUE_…` for an invalid value in it,
 * `OPRF_…` or `ENCODING_…` for an invalid transcript, and the codes of `verifySeal` for an invalid manifest or reconfiguration
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs';
 * import { verifyReceipt } from 'concordat/verify';
 *
 * // Written by `concordat receipt out --key 4711 --out 4711.json`.
 * const receipt = JSON.parse(readFileSync('4711.json', 'utf8'));
 * const manifest = JSON.parse(readFileSync('out/manifest.json', 'utf8'));
 *
 * const { epoch, key, claim } = await verifyReceipt(manifest, receipt);
 * console.log(epoch, key.account, claim.state === 'present' && claim.row.balance); // 0 4711 12.50
 * ```
 *
 * @category Receipts
 * @stable
 */
export async function verifyReceipt(
  manifest: unknown,
  receipt: unknown,
  options: VerifyOptions = {},
): Promise<VerifiedReceipt> {
  const { inForce, suite } = await manifestsFor(manifest, receipt, options);
  const { transcript } = (receipt ?? {}) as { transcript?: unknown };
  if (transcript === undefined) return checkReceiptWith(inForce, receipt, suite, null);
  return (await loadFullVerifier()).checkReceipt(inForce, receipt, suite);
}

/**
 * Verifies a seal like `verifySeal`, and also that f + 1 executors co-signed it with the post-quantum scheme of the manifest
 * (FIPS 204 or FIPS 205). The co-signatures cover the epoch, the result root and the totals, and not the signers or the evidence.
 *
 * Reconfigurations have only classical signatures. With `reconfigurations`, the given manifest must therefore be the consortium's
 * first, and only the post-quantum keys in it count.
 *
 * @param manifest the parsed JSON of `manifest.json`, from a source that you trust
 * @param seal the parsed JSON of `seal.json`
 * @param options `cosignatures` is the parsed JSON of `EPOCH.cosignatures.json`. `scheme` is `ml_dsa65` or `slh_dsa_sha2_128s` of
 * the optional package `@noble/post-quantum`, whichever the manifest names in `postQuantum`.
 * @throws a `ConcordatError` with a code: `COSIGNATURES_MISMATCH`, `COSIGNATURE_INVALID`, `COSIGNATURES_TOO_FEW`,
 * `CROSS_SIGNATURE_INVALID`, or a code of `verifySeal`
 *
 * @category Seals
 * @experimental
 */
export async function verifyCosignedSeal(
  manifest: unknown,
  seal: unknown,
  options: VerifyOptions & { readonly cosignatures: unknown; readonly scheme: PostQuantumImplementation },
): Promise<VerifiedSeal & { readonly cosignatures: VerifiedCosignatures }> {
  const { cosignatures, scheme, ...others } = expectObject(options, 'options');
  const { verifySealDocument } = await import('./seal-verifier.js');
  const checked = await verifySealDocument(manifest, seal, others);
  const { checkCosignaturesWith } = await loadFullVerifier();
  const cosigned = { manifest: checked.inForce, trusted: checked.trusted, seal: checked.seal };
  return { ...checked.verified, cosignatures: checkCosignaturesWith(cosigned, cosignatures, scheme) };
}

/**
 * Verifies the seals of all partitions of a table, and combines them into one document, a seal over seals. It trusts the first
 * manifest; {@link verifyPartitions} verifies the result against a manifest that you trust.
 *
 * @param parts the parsed JSON documents of each partition, by index
 * @throws the errors of {@link verifyPartitions}
 *
 * @category Partitions
 * @experimental
 */
export async function sealOverSeals(
  parts: readonly { readonly manifest: unknown; readonly seal: unknown }[],
): Promise<PartitionsDocument> {
  const partitions = expectList(parts, 'parts').map((part) => ({
    manifest: part?.manifest,
    seal: part?.seal,
  }));
  const { suite, checkPartitionSeals, partitionsSummary } = await loadFullVerifier();
  const verified = checkPartitionSeals(readManifest(parts[0]?.manifest, suite), partitions, suite);
  return { ...partitionsSummary(verified), partitions: partitions as PartitionsDocument['partitions'] };
}

/**
 * Verifies a seal over seals, offline. Every partition must have one valid seal, all of the same epoch, so that each key is
 * covered exactly once. It does not show that the same banks are inputs of all partitions, or that a bank read them all from one
 * state of its dataset. Only classical signatures are verified.
 *
 * @param manifest the parsed JSON manifest of any one partition, from a source that you trust
 * @param document the parsed JSON of a result of {@link sealOverSeals}
 * @throws a `ConcordatError` with a code: `PARTITIONS_…`, `PARTITION_…`, or a code of `verifySeal` with the index of the partition
 * as `partition`
 *
 * @category Partitions
 * @experimental
 */
export async function verifyPartitions(manifest: unknown, document: unknown): Promise<VerifiedPartitions> {
  const { suite, checkPartitions } = await loadFullVerifier();
  return checkPartitions(readManifest(manifest, suite), document, suite);
}
