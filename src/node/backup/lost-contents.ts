/**
 * Finds the rows, breaks and observations that an earlier archive has, and that a node has since lost. A node
 * replaces a lost store by a new one, so only its contents can tell.
 */

import { join } from 'node:path';
import { getOrInsert } from '../../data/maps.js';
import { existsSync } from '../../system/files.js';
import { type Inventory, type NodeLayout, nameBelow, type References } from './inventory.js';
import { BREAKS_STORE, OBSERVATIONS_STORE, type Store, storeName, tableStore } from './stores.js';

/** The roots of the bases in a store, in hex, or the numbers of its intact versions. */
export type StoreContents = ReadonlySet<string>;

/** An archive with the contents of its stores. One that it lacks has none. */
export interface ArchivedStores {
  readonly inventory: Inventory;
  contentsOf(store: Store, name: string): Promise<StoreContents>;
}

/** A store that has lost a part of some epochs. */
export interface LostContents {
  /** The name in the earlier archive. */
  readonly name: string;
  readonly holds: Store['holds'];
  /** The epochs, in ascending order. */
  readonly epochs: readonly number[];
}

/** Returns what a file refers to, as pairs of a store and an item of its contents. */
function itemsOf(references: References): [Store, string][] {
  if (references.type === 'observations') return [[OBSERVATIONS_STORE, `${references.changedIn}`]];
  const { tableEpoch, base, changedIn } = references;
  const rows: [Store, string] = [tableStore(tableEpoch), base];
  return changedIn === null ? [rows] : [rows, [BREAKS_STORE, `${changedIn}`]];
}

async function has({ contentsOf }: ArchivedStores, layout: NodeLayout, store: Store, item: string) {
  return (await contentsOf(store, storeName(store, layout))).has(item);
}

/**
 * Lists what the results of the new archive refer to, and only the earlier archive has. The earlier stores
 * are read only if something is lacking.
 * @param resultFolders the path of each node's results on its disk
 */
export async function lostContents(
  earlier: ArchivedStores,
  present: ArchivedStores,
  resultFolders: readonly string[],
): Promise<LostContents[]> {
  const lostByName = new Map<string, { holds: Store['holds']; epochs: Set<number> }>();
  for (const [i, layout] of present.inventory.layouts.entries()) {
    const before = earlier.inventory.layouts[i];
    if (!before) continue;
    for (const [name, { references }] of present.inventory.files) {
      const rest = nameBelow(layout.results, name);
      const epoch = rest && /^(?:seals\/)?(\d+)\//.exec(rest)?.[1];
      if (!references || !epoch) continue;
      for (const [store, item] of itemsOf(references)) {
        if (await has(present, layout, store, item)) continue;
        // The node may have pruned the result after the backup had read it.
        if (references.type === 'result' && !existsSync(join(resultFolders[i]!, epoch))) continue;
        if (!(await has(earlier, before, store, item))) continue;
        const create = () => ({ holds: store.holds, epochs: new Set<number>() });
        getOrInsert(lostByName, storeName(store, before), create).epochs.add(Number(epoch));
      }
    }
  }
  return Array.from(lostByName, ([name, { holds, epochs }]) => ({
    name,
    holds,
    epochs: [...epochs].sort((a, b) => a - b),
  }));
}

/**
 * Returns whether a file of an archive refers to observations that the archive lacks. The ledger tells the
 * operator to delete such a file.
 */
export async function lacksItsObservations(archive: ArchivedStores, name: string): Promise<boolean> {
  const { files, layouts } = archive.inventory;
  const references = files.get(name)?.references;
  const layout = layouts.find(({ results }) => nameBelow(results, name) !== null);
  if (references?.type !== 'observations' || !layout) return false;
  return !(await has(archive, layout, OBSERVATIONS_STORE, `${references.changedIn}`));
}
