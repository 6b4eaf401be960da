/**
 * Names the exports that would keep `concordat partitions run` from sealing its epoch. Temporal never learns
 * the name of a file, so the command looks at the bank's folder itself.
 */

import { exportPath, isExportNewer, LATER_CUT_STEPS } from '../../../node/records/data-source.js';
import { keptSeals } from '../../../node/results/index.js';
import type { NodeConfig } from '../../../node/service/config.js';
import { reconfigurationEpochs } from '../../../node/service/reconfiguration.js';
import { existsSync } from '../../../system/files.js';

/** The most earlier epochs whose exports are checked, because `--epoch` may be any number. */
const MAX_EARLIER_EPOCHS = 7;

/**
 * Returns the epoch that a partition runs next. A bank that was admitted, or has recovered, has no seal of
 * the epochs before its manifest, and runs none of them.
 */
function nextEpoch({ results, successors }: NodeConfig): number {
  const lastSealed = keptSeals.epochs(results).at(-1) ?? -1;
  return Math.max(lastSealed + 1, reconfigurationEpochs(successors).at(-1) ?? 0);
}

/** Returns the epochs in which a partition reads an export on its way to `epoch`, by the export's path. */
function epochsByExport(config: NodeConfig, epoch: number): Map<string, number> {
  const { data } = config;
  const next = nextEpoch(config);
  const epochs = new Map<string, number>();
  if (!data || next > epoch) return epochs;
  const earlier = Array.from({ length: Math.min(epoch - next, MAX_EARLIER_EPOCHS) }, (_, i) => next + i);
  for (const each of [...earlier, epoch]) {
    const path = exportPath(data, each);
    if (path) epochs.set(path, each);
  }
  return epochs;
}

/**
 * Returns a line for each export that is missing or later than the cut, and then the remedy. A queued
 * partition would notice only in its turn. There is no line if no export of this epoch exists, as on a
 * machine that does not share the workers' exports.
 */
export function exportWarnings(configs: readonly NodeConfig[], epoch: number, cut: Date): string[] {
  const paths = configs.map(({ data }) => data && exportPath(data, epoch));
  if (paths.every((path) => path && !existsSync(path))) return [];

  const lines: string[] = [];
  for (const [partition, config] of configs.entries()) {
    for (const [path, readIn] of epochsByExport(config, epoch)) {
      const isMissing = !existsSync(path);
      if (!isMissing && !isExportNewer(config.data!, readIn, cut.getTime())) continue;
      const fault = isMissing ? 'is missing' : 'has changed since the cut';
      const sentences = [
        `the export of partition ${partition} ${fault}: ${path}`,
        readIn < epoch && `Ignore this if the other banks have sealed epoch ${readIn}`,
        readIn < epoch && 'Otherwise that epoch runs first, from this file',
        isMissing && 'Write it',
      ];
      lines.push(sentences.filter(Boolean).join('. '));
    }
  }
  if (lines.length === 0) return [];
  return [
    ...lines,
    `if this run needs an export that is written after the cut, all banks must ${LATER_CUT_STEPS}`,
  ];
}

/**
 * Names the earlier epoch that a partition has yet to seal, and its export. Returns null if there is none.
 */
export function describeEarlierEpoch(config: NodeConfig, epoch: number): string | null {
  const next = nextEpoch(config);
  if (next >= epoch) return null;
  const path = config.data && exportPath(config.data, next);
  return `The partition must first seal epoch ${next}${path ? `, whose export is ${path}` : ''}`;
}
