/** Judges whether banks hold the same table for every epoch, by the answers of their handles. */

import type { EpochResult } from '../../../src/node/bank/types.js';
import { epochsIn } from '../../../src/node/storage/result-folders.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';

/** Returns a result's whole and partial rows as text, with the root under which the bank holds them. */
async function tableIn(result: EpochResult): Promise<string | null> {
  if (result.state !== 'complete') return null;
  const rows: object[] = [...result.partialRows];
  for await (const row of result.rows) rows.push(row);
  const lines = rows.map((row) => Object.values(row).join(',')).sort();
  return `${lines.join(' ')} under ${result.seal.resultRoot}`;
}

/**
 * Returns the first way in which these banks differ on one of these epochs, or null.
 * @param prunes whether the banks delete old results. An epoch then counts only while every bank keeps it.
 */
export async function differenceInTables(
  nodes: readonly SimulatedNode[],
  epochs: readonly number[],
  prunes = false,
): Promise<string | null> {
  const keptBy = (node: SimulatedNode): number[] =>
    node.computer.operate(() => epochsIn(node.path('results')));
  for (const epoch of epochs) {
    const lacking = () => nodes.find((node) => !keptBy(node).includes(epoch));
    if (lacking()) {
      if (prunes) continue;
      return `${lacking()!.name} has no result of epoch ${epoch}`;
    }

    const reads = await Promise.allSettled(
      nodes.map(async ({ handle }) => tableIn(await handle!.result(epoch))),
    );
    if (prunes && lacking()) continue;
    const tables = reads.map((read) => (read.status === 'fulfilled' ? read.value : null));
    for (const [i, read] of reads.entries()) {
      const { name } = nodes[i]!;
      if (read.status === 'rejected') return `${name} cannot read epoch ${epoch}: ${read.reason}`;
      if (read.value === null) return `${name} lacks the rows of epoch ${epoch}`;
      if (read.value !== tables[0])
        return `${name} has ${read.value} in epoch ${epoch}, and ${nodes[0]!.name} ${tables[0]}`;
    }
  }
  return null;
}
