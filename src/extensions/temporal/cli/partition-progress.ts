/** Shows the progress of `concordat partitions run`. */

import { warn } from '../../../cli/output.js';
import type { Progress } from '../../../cli/progress.js';
import { getOrInsert } from '../../../data/maps.js';
import type { PartitionProgress } from '../progress.js';

/** The time for which all partitions may be queued before the operator is told to look for a worker. */
const NO_WORKER_MS = 15_000;

const NO_WORKER = [
  'no worker has taken a partition yet.',
  'Check that `concordat partitions worker` runs with the same --folder, --address and --namespace',
].join(' ');

/** Returns a line such as "2 of 8 partitions sealed, 4 queued; reading: 3; running: 2". */
function statusLine(partitions: readonly PartitionProgress[]): string {
  const indexesByState = new Map<string, number[]>();
  for (const [index, { state }] of partitions.entries()) {
    getOrInsert(indexesByState, state, () => []).push(index);
  }
  const { sealed = [], queued = [], ...active } = Object.fromEntries(indexesByState);
  return [
    `${sealed.length} of ${partitions.length} partitions sealed, ${queued.length} queued`,
    ...Object.entries(active).map(([state, indexes]) => `${state}: ${indexes.join(', ')}`),
  ].join('; ');
}

/**
 * Returns a function that draws the partitions' states on a status line. It also prints each new failure
 * once, so that the log of a job without a terminal has it.
 * @param remarkOn returns a sentence to add to a partition's failure, or null
 * @param now a monotonic clock in milliseconds
 */
export function partitionReporter(
  line: Progress,
  remarkOn: (partition: number) => string | null,
  now: () => number = () => performance.now(),
): (partitions: readonly PartitionProgress[]) => void {
  const startedAt = now();
  const printed = new Set<string>();
  const warnOnce = (text: string, partition?: number): void => {
    if (printed.has(text)) return;
    printed.add(text);
    const remark = partition === undefined ? null : remarkOn(partition);
    line.clear();
    warn(remark ? `${text}. ${remark}` : text);
  };

  return (partitions) => {
    for (const [index, { reason }] of partitions.entries()) {
      if (reason) warnOnce(`partition ${index} is failing: ${reason}`, index);
    }
    const areAllQueued = partitions.every(({ state }) => state === 'queued');
    if (areAllQueued && now() - startedAt > NO_WORKER_MS) warnOnce(NO_WORKER);
    line.show(statusLine(partitions));
  };
}
