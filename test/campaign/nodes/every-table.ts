/** Judges whether banks hold the same table for every epoch, by the answers of their handles. */

import type { EpochResult } from '../../../src/node/bank/types.js';
import { keptSeals } from '../../../src/node/results/index.js';
import { epochsIn } from '../../../src/node/results/result-index.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';

/** Returns a result's whole and partial rows as text, with the root and the counts of its seal. */
async function tableIn(result: EpochResult): Promise<string | null> {
  if (result.state !== 'complete') return null;
  const rows: object[] = [...result.partialRows];
  for await (const row of result.rows) rows.push(row);
  const lines = rows.map((row) => Object.values(row).join(',')).sort();
  return `${lines.join(' ')} under ${result.seal.resultRoot}, counting ${Object.values(result.seal.totals)}`;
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

/** Returns whether a bank has the rows of an epoch. */
async function hasRows(node: SimulatedNode, epoch: number): Promise<boolean> {
  return (await differenceInTables([node], [epoch])) === null;
}

/**
 * Returns the banks that must agree on an epoch. Those are all, unless its best table rests on retired keys, and
 * at most f of them hold it. The others then cannot tell that table from a forgery.
 */
async function boundToAgree(
  cluster: Cluster,
  nodes: readonly SimulatedNode[],
  epoch: number,
): Promise<readonly SimulatedNode[]> {
  const [sealer, latest] = [cluster.generationAt(epoch), cluster.generations.at(-1)!];
  const inForce = (banks: Iterable<string>): number =>
    [...banks].filter((bank) => sealer.keyNames.get(bank) === latest.keyNames.get(bank)).length;
  if (inForce(sealer.keyNames.keys()) === sealer.manifest.size) return nodes;

  const results = await Promise.all(nodes.map(({ handle }) => handle!.result(epoch).catch(() => null)));
  const seals = results.map((result) => (result?.state === 'complete' ? result.seal : null));
  const best = seals.find((seal) => seal?.resolution?.isCertified) ?? seals.find(Boolean);
  const holders = nodes.filter((_, i) => seals[i] && seals[i].resultRoot === best!.resultRoot);
  const faults = Math.min(sealer.manifest.faults, latest.manifest.faults);
  if (!best || holders.length > faults) return nodes;
  const needsRetiredKey = best.resolution?.isCertified
    ? inForce(best.resolution.signers) < sealer.manifest.sealQuorum
    : inForce(best.executors) <= faults;
  return needsRetiredKey ? holders : nodes;
}

/**
 * Returns the first way in which the banks that have been members since one of these epochs differ on it, or null.
 * Banks that prune must still have its seal.
 * @param membersAt returns those banks
 * @param firstIntact the first epoch after more than f banks have lost data. An earlier one counts only if one of the
 * banks still has its rows.
 */
export async function differenceInHistory(
  cluster: Cluster,
  membersAt: (epoch: number) => readonly SimulatedNode[],
  epochs: readonly number[],
  { prunes, firstIntact }: { readonly prunes: boolean; readonly firstIntact: number },
): Promise<string | null> {
  for (const epoch of epochs) {
    const nodes = await boundToAgree(cluster, membersAt(epoch), epoch);
    if (epoch < firstIntact) {
      const holders = await Promise.all(nodes.map((node) => hasRows(node, epoch)));
      if (!holders.includes(true)) continue;
    }
    const lacking = nodes.find(
      (node) => !node.computer.operate(() => keptSeals.epochs(node.path('results'))).includes(epoch),
    );
    if (lacking) return `${lacking.name} has no seal of epoch ${epoch}`;
    const difference = await differenceInTables(nodes, [epoch], prunes);
    if (difference) return difference;
  }
  return null;
}
