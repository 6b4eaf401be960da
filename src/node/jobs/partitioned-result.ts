/**
 * Reads an epoch of all partitions of a bank as one result. Only one partition's store is open at a time, so memory does
 * not grow with the number of partitions.
 */

import { join } from 'node:path';
import { manifestDocument } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { isCleanResult, type NotCompared, notComparedIn } from '../../protocol/outcome/not-compared.js';
import { resultRoot } from '../../protocol/outcome/result-tree.js';
import { findSimilarKeys, type HeldKey } from '../../protocol/outcome/similar-keys.js';
import type { Totals } from '../../protocol/outcome/totals.js';
import { readSeal, sealDocument } from '../../protocol/seal/documents.js';
import {
  checkPartitionSeals,
  type PartitionsDocument,
  partitionsSummary,
} from '../../protocol/seal/partitions.js';
import { configurationAt } from '../../protocol/seal/reconfiguration-document.js';
import { resultRootOf, type Seal } from '../../protocol/seal/seal.js';
import { differencesOf } from '../../report/model/differences.js';
import { heldKeys, nameOutcome, type ReportedOutcome } from '../../report/model/outcome-details.js';
import { asVerification } from '../../report/text/not-verified.js';
import { throwInputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { openResultFolder } from '../reconciliation/stored-result.js';
import type { NodeConfig } from '../service/config.js';
import { partitionConfig } from '../service/partition-nodes.js';
import { epochFolder } from '../storage/result-folders.js';
import { readNode } from './read-node.js';

/** A node's sealed epoch, with the manifest that was then in force. */
export interface StoredEpoch {
  readonly config: NodeConfig;
  readonly manifest: Manifest;
  readonly folder: string;
  readonly seal: Seal;
}

/**
 * Reads the seal of a node's epoch, without verifying it.
 * @throws `INPUT_UNREADABLE`, `NOT_VERIFIED`
 */
export function storedEpoch(
  { config, consortium }: Awaited<ReturnType<typeof readNode>>,
  epoch: number,
): StoredEpoch {
  const { manifest } = configurationAt(consortium, epoch);
  const folder = epochFolder(config.results, epoch);
  if (!existsSync(folder))
    throwInputError(config.results, `it has no epoch ${epoch}, which is not sealed yet or is no longer kept`);
  const file = join(folder, 'seal.json');
  const document = readJson(file);
  return { config, manifest, folder, seal: asVerification(file, () => readSeal(document, manifest)) };
}

/**
 * Yields the outcome of each epoch in turn. An outcome is readable until the next one is taken.
 * @throws `INPUT_UNREADABLE`, `RESULT_UNAVAILABLE`
 */
export function* outcomesOf(epochs: readonly StoredEpoch[]): Generator<ReportedOutcome> {
  for (const { config, manifest, folder, seal } of epochs) {
    const { file, results } = openResultFolder(folder, manifest, config.directory);
    try {
      const outcome = results.outcome(file.result);
      if (!equalBytes(resultRoot(outcome), resultRootOf(seal)))
        throwInputError(folder, 'its rows are not the sealed ones');
      yield outcome;
    } finally {
      results.close();
    }
  }
}

/**
 * Reads an epoch of every partition, and verifies the seals under the bank's own manifests.
 * @throws `INPUT_UNREADABLE`, `NOT_VERIFIED`, a `PARTITION_…` code
 */
export async function readPartitions({ folder, count }: { folder: string; count: number }, epoch: number) {
  const parts: StoredEpoch[] = [];
  for (let partition = 0; partition < count; partition++)
    parts.push(storedEpoch(await readNode(partitionConfig(folder, partition)), epoch));
  const { suite } = await readNode(partitionConfig(folder, 0));
  const partitions = parts.map(({ manifest, seal }) => ({
    manifest: manifestDocument(manifest),
    seal: sealDocument(manifest, seal),
  }));
  const verified = checkPartitionSeals(parts[0]!.manifest, partitions, suite);
  const document: PartitionsDocument = { ...partitionsSummary(verified), partitions };
  return { parts, document };
}

/**
 * The verdict on an epoch of the whole table, with the members that `concordat reconcile --json` has under the same names.
 *
 * @category Temporal
 * @experimental
 */
export interface TableSummary {
  /** Whether no partition has a break, everything was compared, and this bank has the result of every partition. */
  readonly isClean: boolean;
  /** The number of keys in each class, as the seals state them. */
  readonly keys: Totals & { readonly total: number };
  /** The number of rows, of breaks, of keys with a break, and of keys in each state. Partitions in `incomplete` are missing. */
  readonly differences: Readonly<Record<(typeof COUNTS)[number], number>>;
  /** The records that were not compared. An entry with a `partition` covers only that, also if it says `all`. */
  readonly notCompared: readonly (NotCompared & { readonly partition?: number })[];
  /** The partitions of which this bank has the seal but not the sealed result, usually because it was late. */
  readonly incomplete: readonly number[];
  /** The partitions that were sealed without this bank's records, so that those were not compared. */
  readonly leftOut: readonly number[];
  /** The partitions whose export dates from before the previous cut, although that of another partition is newer. */
  readonly notRewritten: readonly number[];
}

const COUNTS = ['rows', 'breaks', 'keys', 'unresolved', 'unvouched', 'divergent'] as const;

type EpochFile = { readonly state?: string; readonly run?: number; readonly exported?: string };
const epochFile = (folder: string) => readJson(join(folder, 'epoch.json')) as EpochFile;

const keyCount = ({ unanimous, settled, disputed, unvouched }: Totals): number =>
  unanimous + settled + disputed + unvouched;

/** Returns whether an epoch read an export that was there at the previous cut, or null if that is unknown. */
function hasOldExport({ config, folder, seal }: StoredEpoch): boolean | null {
  const previous = unlessRefused(() => epochFile(epochFolder(config.results, seal.header.epoch - 1)));
  const { exported } = epochFile(folder);
  return previous?.run && exported ? Date.parse(exported) <= previous.run : null;
}

/** Adds up the results of {@link readPartitions}. */
export function summarise({ parts, document }: Awaited<ReturnType<typeof readPartitions>>): TableSummary {
  const keys = { total: keyCount(document.totals), ...document.totals };
  const differences = { rows: 0, breaks: 0, keys: 0, unresolved: 0, unvouched: 0, divergent: 0 };
  const notCompared: TableSummary['notCompared'][number][] = [];
  const incomplete: number[] = [];
  const { schema } = parts[0]!.manifest;
  // Two spellings of a key may fall into different partitions. Under `vote` both are breaks, so nothing need be kept.
  const comparesSpellings =
    schema.absence === 'abstain' && schema.keyIndexes.some((f) => schema.fields[f]!.type === 'string');
  const partlyHeld: HeldKey[] = [];
  for (const [partition, part] of parts.entries()) {
    const { manifest, seal, folder } = part;
    const entries = notComparedIn(manifest, seal);
    if (epochFile(folder).state !== 'complete') incomplete.push(partition);
    else
      for (const outcome of outcomesOf([part])) {
        const own = differencesOf(nameOutcome(manifest.schema, outcome));
        for (const name of COUNTS) differences[name] += own[name];
        // An empty table is never clean, but a table that has keys may have none in one range.
        if (keyCount(seal.totals) > 0 || keys.total === 0)
          entries.push(
            ...outcome.uncomparedInputs.filter(({ cause }) => !comparesSpellings || cause !== 'key-spelling'),
          );
        for (const { values, holders } of comparesSpellings ? heldKeys(schema, outcome) : [])
          if (holders.length < seal.header.inputs.length)
            partlyHeld.push({
              values: values.map((value, f) => (schema.keyIndexes.includes(f) ? value : null)),
              holders,
            });
      }
    notCompared.push(...entries.map((entry) => ({ ...entry, partition })));
  }
  for (const { banks, keys, field } of findSimilarKeys(schema, partlyHeld))
    notCompared.push(...banks.map((bank) => ({ bank, keys, cause: 'key-spelling' as const, field })));
  const { bank } = parts[0]!.config;
  const leftOut = notCompared.filter((each) => each.bank === bank && each.cause === 'left-out');
  const ages = parts.map(hasOldExport);
  return {
    isClean: incomplete.length === 0 && isCleanResult(differences.breaks, notCompared),
    keys,
    differences,
    notCompared,
    incomplete,
    leftOut: leftOut.map(({ partition }) => partition!),
    notRewritten: ages.includes(false) ? ages.flatMap((isOld, partition) => (isOld ? partition : [])) : [],
  };
}
