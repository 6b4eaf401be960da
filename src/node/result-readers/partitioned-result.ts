/**
 * Reads an epoch of all partitions of a bank as one result. Only one partition's store is open at a time, so
 * memory does not grow with the number of partitions.
 */

import { manifestDocument } from '../../consortium/manifest/documents.js';
import { runOf, scheduledTimeOf } from '../../consortium/signing/run.js';
import { finish } from '../../data/steps.js';
import { unlessRefused } from '../../errors/error.js';
import { isCleanResult } from '../../protocol/model/outcome/not-compared.js';
import { countRows } from '../../protocol/model/outcome/result.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import {
  checkPartitionSeals,
  type PartitionsDocument,
  partitionsSummary,
} from '../../protocol/model/seal/partitions.js';
import { configurationAt } from '../../protocol/model/seal/reconfiguration-document.js';
import { tableFindings } from '../../report/model/whole-table.js';
import type { TableReport } from '../../report/terminal/table-summary.js';
import { asVerification } from '../../report/text/not-verified.js';
import { throwInputError } from '../../system/errors.js';
import { readNode } from '../jobs/read-node.js';
import {
  type CompleteResult,
  EpochOpener,
  type FolderResult,
  keptSeals,
  type StoredOutcome,
} from '../results/index.js';
import type { NodeConfig } from '../service/config.js';
import { partitionConfig } from '../service/partition-nodes.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import type { TableSummary } from './table-summary.js';

/** A node's verified epoch, with the node's settings. */
export type NodeEpoch<Result = FolderResult> = Result & {
  readonly config: NodeConfig;
  /** The node's latest configuration. */
  readonly consortium: ConsortiumConfiguration;
};

/** An epoch of all partitions of a bank, by index, and their combined seal. */
export interface StoredTable {
  readonly parts: readonly NodeEpoch[];
  readonly document: PartitionsDocument;
}

/**
 * Opens an epoch that must have a folder.
 * @throws `INPUT_UNREADABLE`, `NOT_VERIFIED`
 */
export function openEpoch(
  { config, consortium, suite }: Awaited<ReturnType<typeof readNode>>,
  epoch: number,
): NodeEpoch {
  const stored = new EpochOpener(config, () => consortium, suite, asVerification).open(epoch);
  if (stored) return { ...stored, config, consortium };

  const lack = keptSeals.has(config.results, epoch)
    ? `it has the seal of epoch ${epoch}, but its rows are no longer kept`
    : `it has no epoch ${epoch}, which is not sealed yet, not fetched yet, or lost`;
  return throwInputError(config.results, lack);
}

/** Returns whether the bank has the sealed rows of an epoch. */
export const isComplete = (epoch: NodeEpoch): epoch is NodeEpoch<CompleteResult> =>
  epoch.state === 'complete';

/**
 * Yields each epoch with its outcome. An outcome is readable until the next one is taken.
 * @throws `INPUT_UNREADABLE`, `RESULT_UNAVAILABLE`
 */
export function* outcomesOf(
  epochs: readonly CompleteResult[],
): Generator<CompleteResult & { readonly outcome: StoredOutcome }> {
  for (const epoch of epochs) {
    const store = epoch.rows.open();
    try {
      const outcome = finish(store.outcomeInSteps(epoch.list.result));
      epoch.rows.expectSealed(outcome);
      yield { ...epoch, outcome };
    } finally {
      store.close();
    }
  }
}

/**
 * Reads an epoch of every partition, and verifies the seals under the bank's own manifests.
 * @throws `INPUT_UNREADABLE`, `NOT_VERIFIED`, a `PARTITION_…` code
 */
export async function readPartitions(
  { folder, count }: { folder: string; count: number },
  epoch: number,
): Promise<StoredTable> {
  const first = await readNode(partitionConfig(folder, 0));
  const parts = [openEpoch(first, epoch)];
  for (let partition = 1; partition < count; partition++) {
    parts.push(openEpoch(await readNode(partitionConfig(folder, partition)), epoch));
  }
  const partitions = parts.map(({ manifest, seal }) => ({
    manifest: manifestDocument(manifest),
    seal: sealDocument(manifest, seal),
  }));
  const verified = checkPartitionSeals(parts[0]!.manifest, partitions, first.suite);
  const document: PartitionsDocument = { ...partitionsSummary(verified), partitions };
  return { parts, document };
}

/**
 * Reads the results of all partitions, and judges the whole table.
 * @throws `INPUT_UNREADABLE`, `RESULT_UNAVAILABLE`, `OUTPUT_FAILED`
 */
export function tableReport(table: StoredTable): TableReport {
  const { parts, document } = table;
  const { unanimous, settled, disputed, unvouched } = document.totals;
  const incomplete = incompletePartitions(table);
  const fetched = indexesOf(parts, isFetched);
  const complete = parts.filter(isComplete);
  const computed = complete.filter((part) => !isFetched(part));
  const findings = tableFindings(parts, () => outcomesOf(computed));
  let { rows } = findings.differences;
  for (const { outcome } of outcomesOf(complete.filter(isFetched))) rows += countRows(outcome);

  return {
    ...findings,
    differences: { ...findings.differences, rows },
    bank: parts[0]!.config.bank,
    partitions: parts,
    root: document.root,
    keys: { total: unanimous + settled + disputed + unvouched, ...document.totals },
    incomplete,
    fetched,
    notRewritten: staleExports(table),
  };
}

/** Returns the part of a report that programs receive. */
export function tableSummary(report: TableReport): TableSummary {
  const { bank, partitions, notCompared, incomplete, fetched } = report;
  const { rows, breaks, keys, unresolved, unvouched, divergent, byBank } = report.differences;
  const byField = report.differences.byField.map(({ field, open, decided }) => ({ field, open, decided }));
  return {
    isClean: incomplete.length === 0 && fetched.length === 0 && isCleanResult(breaks, notCompared),
    keys: report.keys,
    differences: { rows, breaks, keys, unresolved, unvouched, divergent, byField, byBank },
    notCompared,
    incomplete,
    fetched,
    leftOut: indexesOf(
      partitions,
      ({ manifest, seal }) => !seal.header.inputs.includes(manifest.indexOf(bank)),
    ),
    notRewritten: report.notRewritten,
  };
}

/** Returns the partitions of which the bank has the seal, but not the sealed result. */
export const incompletePartitions = ({ parts }: StoredTable): number[] =>
  indexesOf(parts, (part) => !isComplete(part));

/** Returns whether the bank has fetched an epoch's rows from other banks, and so lacks its breaks. */
export const isFetched = (epoch: NodeEpoch): boolean =>
  isComplete(epoch) && epoch.list.result.isFetched === true;

/**
 * Returns the partitions whose export was there at the previous cut, if that of another partition was not.
 */
function staleExports({ parts, document }: StoredTable): number[] {
  const previousCut = Math.max(...parts.map((part) => cutBefore(part, document.cut)));
  // A node that read no export, or was restarted during the epoch, has noted no time.
  const times = parts.map((part) => Date.parse(part.details.exported ?? ''));
  return times.some((time) => time > previousCut) ? indexesOf(times, (time) => time <= previousCut) : [];
}

/**
 * Returns a partition's latest cut before the given one, or 0 if it has kept none. That need not be the cut
 * of the previous epoch, because a partition that is behind runs the epochs that it lacks with the same cut.
 */
function cutBefore({ config, consortium, seal }: NodeEpoch, cut: number): number {
  for (let epoch = seal.header.epoch - 1; epoch >= 0; epoch--) {
    const { manifest } = configurationAt(consortium, epoch);
    const earlier = unlessRefused(() => keptSeals.readBest(config.results, epoch, manifest));
    if (!earlier) break;
    const time = scheduledTimeOf(runOf(earlier.header));
    if (time < cut) return time;
  }
  return 0;
}

const indexesOf = <T>(items: readonly T[], matches: (item: T) => boolean): number[] =>
  items.flatMap((item, index) => (matches(item) ? [index] : []));
