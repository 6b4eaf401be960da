import { fromHex } from '../../crypto/encoding/bytes.js';
import type { BaseStore } from '../../data/base/base.js';
import { unlessRefused } from '../../errors/error.js';
import { bestFolder, epochFolder } from './folders.js';
import { readListFile } from './list-file.js';

/** The part of a store that tells in which order, and how, it got its bases. */
export type OrderedStore = Pick<BaseStore, 'positionOf' | 'wasReceived'>;

/** The base to which a result folder refers. */
interface KeptBase {
  /** The first epoch of its table, which names its store. */
  readonly tableEpoch: number;
  readonly root: Uint8Array;
  /** The position in the order of the store in force, or null while that store lacks it. */
  position: number | null;
  /** Whether the bank has computed it, and so has stored it before the bases of all later epochs. */
  isComputed: boolean;
}

/**
 * The oldest bases that a node's result folders need. A store prunes its bases in the order of storing, and a
 * fetched one may have been stored after those of later epochs. So the folders are read from the oldest up to
 * the first whose base the bank has computed, each only once.
 */
export class KeptBases {
  /** The base of each of those folders in the order of epochs, or null if that folder has no rows. */
  #baseByEpoch = new Map<number, KeptBase | null>();
  /** The store to which the positions refer. */
  #store: OrderedStore | null = null;

  constructor(private readonly results: string) {}

  /** Forgets what an epoch's folder said, because it has got a late result. */
  forget(epoch: number): void {
    this.#baseByEpoch.delete(epoch);
  }

  /**
   * Names the epochs that have a folder, in ascending order.
   * @param store the store of the table in force
   * @param tableEpoch the first epoch of that table
   */
  update(epochs: readonly number[], store: OrderedStore, tableEpoch: number): void {
    if (store !== this.#store) this.#baseByEpoch.clear();
    const known = this.#baseByEpoch;
    this.#baseByEpoch = new Map();
    this.#store = store;

    for (const epoch of epochs) {
      const base = known.has(epoch) ? known.get(epoch)! : this.#read(epoch);
      this.#baseByEpoch.set(epoch, base);
      if (!base) continue;
      // The store in force is not pruned while an earlier table is kept.
      if (base.tableEpoch < tableEpoch) return;
      if (base.position === null) {
        base.position = store.positionOf(base.root);
        base.isComputed = base.position !== null && !store.wasReceived(base.root);
      }
      if (base.isComputed) return;
    }
  }

  /** The first epoch of the oldest table that a folder needs, or infinity. */
  get firstTableEpoch(): number {
    return this.#all[0]?.tableEpoch ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the root that was stored first among those of all folders and the given ones. */
  firstStored(roots: readonly Uint8Array[]): Uint8Array | null {
    const others = roots.map((root) => ({ root, position: this.#store!.positionOf(root) }));
    let first: { root: Uint8Array | null; position: number } = { root: null, position: Infinity };
    for (const { root, position } of [...this.#all, ...others]) {
      if (position !== null && position < first.position) first = { root, position };
    }
    return first.root;
  }

  get #all(): KeptBase[] {
    return [...this.#baseByEpoch.values()].filter((base) => base !== null);
  }

  #read(epoch: number): KeptBase | null {
    const file = unlessRefused(() => readListFile(bestFolder(epochFolder(this.results, epoch))));
    if (!file) return null;
    return {
      tableEpoch: file.tableEpoch,
      root: fromHex(file.result.base),
      position: null,
      isComputed: false,
    };
  }
}
