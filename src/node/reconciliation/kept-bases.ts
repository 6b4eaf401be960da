import { fromHex } from '../../crypto/encoding/bytes.js';
import type { BaseStore } from '../../data/base/base.js';
import { unlessRefused } from '../../errors/error.js';
import { bestFolder, epochFolder } from '../storage/result-folders.js';
import { readListFile } from './stored-result.js';

type OrderedStore = Pick<BaseStore, 'positionOf'>;

/** The base to which a result folder refers. */
interface KeptBase {
  /** The first epoch of its table, which names its store. */
  readonly tableEpoch: number;
  readonly root: Uint8Array;
  /** The position in that store's order, or null while that is unknown. */
  position: number | null;
}

/**
 * The bases that a node's result folders need. A store prunes its bases in the order of storing, and a
 * fetched one may have been stored after those of later epochs. Each folder is read only once.
 */
export class KeptBases {
  /** The base of each folder in the order of epochs, or null if that folder has no rows. */
  #baseByEpoch = new Map<number, KeptBase | null>();
  /** The store to which the positions refer. */
  #store: OrderedStore | null = null;

  constructor(private readonly results: string) {}

  /** Forgets what an epoch's folder said, because it has got a late result. */
  forget(epoch: number): void {
    this.#baseByEpoch.delete(epoch);
  }

  /** Names the epochs that have a folder, in ascending order. */
  update(epochs: readonly number[]): void {
    const known = this.#baseByEpoch;
    this.#baseByEpoch = new Map(
      epochs.map((epoch) => [epoch, known.has(epoch) ? known.get(epoch)! : this.#read(epoch)]),
    );
  }

  /** The first epoch of the oldest table that a folder needs, or infinity. */
  get firstTableEpoch(): number {
    return this.#all[0]?.tableEpoch ?? Number.POSITIVE_INFINITY;
  }

  /** Returns the root that was stored first among those of all folders and the given ones. */
  firstStored(store: OrderedStore, roots: readonly Uint8Array[]): Uint8Array | null {
    const kept = this.#all;
    for (const base of kept) {
      if (store !== this.#store || base.position === null) base.position = store.positionOf(base.root);
    }
    this.#store = store;

    const others = roots.map((root) => ({ root, position: store.positionOf(root) }));
    let first: { root: Uint8Array | null; position: number } = { root: null, position: Infinity };
    for (const { root, position } of [...kept, ...others]) {
      if (position !== null && position < first.position) first = { root, position };
    }
    return first.root;
  }

  get #all(): KeptBase[] {
    return [...this.#baseByEpoch.values()].filter((base) => base !== null);
  }

  #read(epoch: number): KeptBase | null {
    const file = unlessRefused(() => readListFile(bestFolder(epochFolder(this.results, epoch))));
    return file && { tableEpoch: file.tableEpoch, root: fromHex(file.result.base), position: null };
  }
}
