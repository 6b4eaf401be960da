import { outlineConcerns } from '../../../corrections/own-breaks.js';
import { unlessRefused } from '../../../errors/error.js';
import type { readNode } from '../../../node/jobs/read-node.js';
import { isComplete, isFetched, openEpoch } from '../../../node/result-readers/partitioned-result.js';

/** A node's configuration and manifests. */
export type ReadNode = Awaited<ReturnType<typeof readNode>>;

/**
 * Counts a bank's own breaks among those of an epoch whose keys it may not know, such as a tie on a row that
 * it lacks. The ledger keeps only the number of all such breaks, so this reads the node's store. Returns null
 * if that lacks the breaks, as in an auditor's copy.
 */
export function countOwnUnnamed(node: ReadNode, epoch: number): number | null {
  return unlessRefused(() => {
    const stored = openEpoch(node, epoch);
    if (!isComplete(stored) || isFetched(stored)) return null;
    return stored.rows.read((store) => {
      let count = 0;
      for (const outline of store.breakOutlines(stored.list.result).outlines) {
        if (!outline.values && outlineConcerns(outline, node.config.bank)) count++;
      }
      return count;
    });
  });
}
