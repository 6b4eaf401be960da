import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Totals } from '../../data/outcome/outcome.js';
import { allPartitions } from '../../data/schema/partition.js';
import { type Manifest, type ManifestBody, manifestDigest } from '../config/manifest.js';
import type { Suite } from '../signing/suite.js';
import {
  type ManifestDocument,
  matchesJson,
  readManifest,
  readSeal,
  type SealDocument,
} from './documents.js';
import { checkSeal, type VerifiedSeal } from './seal.js';

/** Why seals are not those of one whole table. */
export type PartitionsError =
  /** It is no seal over seals, it says something else than its seals do, or the manifest is of no partition. */
  | { readonly code: 'PARTITIONS_MALFORMED' }
  /** There is not one seal a partition. */
  | { readonly code: 'PARTITIONS_INCOMPLETE'; readonly expected: number; readonly got: number }
  /** In this place stands another partition, or one of another division or consortium. */
  | { readonly code: 'PARTITION_FOREIGN'; readonly partition: number }
  /** Its seal is of another epoch than that of partition 0. */
  | { readonly code: 'PARTITION_EPOCH'; readonly partition: number; readonly epoch: number };

/** The seal over seals, as JSON. It has no signature of its own: anybody can make it of the seals. */
export interface PartitionsDocument {
  /** Says what the document is. */
  readonly format: 'concordat-partitions';
  /** Of the format. */
  readonly version: 1;
  /** The epoch of every seal. */
  readonly epoch: number;
  /** Commits to manifest, epoch, value and result of every partition, not to who signed; 64 hexadecimal digits. */
  readonly root: string;
  /** The sums over all partitions. */
  readonly totals: Totals;
  /** In the order of their indexes. */
  readonly partitions: readonly {
    /** The partition's manifest. */
    readonly manifest: ManifestDocument;
    /** Its seal. */
    readonly seal: SealDocument;
  }[];
}

/** What a checked seal over seals says. */
export interface VerifiedPartitions extends Pick<PartitionsDocument, 'epoch' | 'root' | 'totals'> {
  /** Whether the manifests are those of a rehearsal, which proves nothing to others. */
  readonly dryRun: boolean;
  /** Names of the banks whose data is in every partition. They may be fewer than a quorum. */
  readonly inputs: readonly string[];
  /** What each seal says, by the index of its partition. */
  readonly seals: readonly VerifiedSeal[];
}

/**
 * What the banks sign for each partition, given the manifest of one: the same but for the index.
 * @throws `PARTITIONS_MALFORMED` for the manifest of a whole table
 */
export function partitionBodies({ body }: Manifest): ManifestBody[] {
  if (!body.schema.partition) refuse({ code: 'PARTITIONS_MALFORMED' }, 'the manifest is of no partition');
  return allPartitions(body.schema).map((schema) => ({ ...body, schema }));
}

/** Checks manifests and seals, parsed JSON of any shape, as {@link checkPartitions} does. */
export function checkPartitionSeals(trusted: Manifest, parts: unknown, suite: Suite): VerifiedPartitions {
  const ids = partitionBodies(trusted).map(manifestDigest);
  if (!Array.isArray(parts)) refuse({ code: 'PARTITIONS_MALFORMED' }, 'there is no list of partitions');
  const [expected, got] = [ids.length, parts.length];
  if (got !== expected)
    refuse({ code: 'PARTITIONS_INCOMPLETE', expected, got }, `${got} seals for ${expected} partitions`);
  const seals = ids.map((id, partition) => {
    const part = parts[partition];
    const manifest = inPartition(partition, () => readManifest(part?.manifest, suite));
    if (!equalBytes(manifest.consortiumId, id))
      refuse({ code: 'PARTITION_FOREIGN', partition }, `another manifest stands for partition ${partition}`);
    if (Object.keys(part).length !== 2)
      refuse({ code: 'PARTITIONS_MALFORMED' }, `partition ${partition} is not just a manifest and a seal`);
    return inPartition(partition, () => checkSeal(manifest, readSeal(part.seal, manifest), suite));
  });
  const first = seals[0]!;
  for (const [partition, { epoch }] of seals.entries())
    if (epoch !== first.epoch)
      refuse(
        { code: 'PARTITION_EPOCH', partition, epoch },
        `partition ${partition} is of epoch ${epoch}, partition 0 of ${first.epoch}`,
      );
  const totals = { ...first.totals };
  for (const name of Object.keys(totals) as (keyof Totals)[])
    totals[name] = seals.reduce((sum, seal) => sum + seal.totals[name], 0);
  return {
    dryRun: trusted.dryRun,
    epoch: first.epoch,
    root: toHex(hash('partitions', ...seals.flatMap(({ next }, i) => [ids[i]!, next]))),
    totals,
    inputs: first.inputs.filter((bank) => seals.every(({ inputs }) => inputs.includes(bank))),
    seals,
  };
}

/** The document but for its partitions. */
export const partitionsSummary = ({
  epoch,
  root,
  totals,
}: VerifiedPartitions): Omit<PartitionsDocument, 'partitions'> => ({
  format: 'concordat-partitions',
  version: 1,
  epoch,
  root,
  totals,
});

/**
 * Checks a seal over seals, offline: every partition has one valid seal, all of one epoch, so that every key is under exactly
 * one. Not guaranteed: that the same banks are inputs of all, or that a bank read all from one state of its book.
 *
 * @param trusted the manifest of any one partition, from which the others follow
 * @param document parsed JSON of any shape
 * @throws {@link PartitionsError}; what a manifest or a seal is refused for, with its index as `partition`
 */
export function checkPartitions(trusted: Manifest, document: unknown, suite: Suite): VerifiedPartitions {
  if ((document as PartitionsDocument | null)?.format !== 'concordat-partitions')
    refuse({ code: 'PARTITIONS_MALFORMED' }, '"format" is not "concordat-partitions"');
  const { partitions, ...summary } = document as Record<string, unknown>;
  const verified = checkPartitionSeals(trusted, partitions, suite);
  if (!matchesJson(summary, partitionsSummary(verified)))
    refuse({ code: 'PARTITIONS_MALFORMED' }, 'it says something else than its seals do');
  return verified;
}

function inPartition<T>(partition: number, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    throw new ConcordatError({ ...error.detail, partition }, `partition ${partition}: ${error.message}`, {
      cause: error,
    });
  }
}

function refuse(detail: PartitionsError, message: string): never {
  throw new ConcordatError<PartitionsError>(detail, `partitions refused: ${message}`);
}
