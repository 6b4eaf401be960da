import { existsSync } from '../../system/files.js';
import { epochFolder, listResults } from './folders.js';

/** Returns the epochs that have a folder, in ascending order. */
export const epochsIn = (results: string): number[] => listResults(results).epochs;

/**
 * The epochs that have a folder in a node's results, in memory. A node keeps its results without limit, so it
 * lists them only once, and its writer then reports each change. The index lists them again if a folder that
 * it is about to name is gone, because an operator may archive folders while the node runs.
 *
 * Methods throw `INPUT_UNREADABLE` if the folder cannot be listed.
 */
export class ResultIndex {
  /** The epochs in ascending order, or null until they are needed. */
  #listed: number[] | null = null;
  /** The other names of the last listing, until they are taken. */
  #otherNames: string[] | null = null;

  constructor(private readonly results: string) {}

  get #epochs(): number[] {
    return this.#listed ?? this.#list();
  }

  /** Returns the names that are no epochs. It lists the folder again if it has given those of the last listing. */
  takeOtherNames(): string[] {
    if (!this.#otherNames) this.#list();
    const names = this.#otherNames!;
    this.#otherNames = null;
    return names;
  }

  /** Returns the newest epoch, if there is any. */
  last(): number | undefined {
    return this.#existing(() => this.#epochs.at(-1));
  }

  /** Returns the oldest epoch that is not before the given one, if there is any. */
  firstFrom(epoch: number): number | undefined {
    return this.#existing(() => this.#epochs[this.countBefore(epoch)]);
  }

  /** Returns the epochs that are not before the given one, in ascending order, up to `limit` of them. */
  allFrom(epoch: number, limit = Number.POSITIVE_INFINITY): number[] {
    const start = this.countBefore(epoch);
    return this.#epochs.slice(start, start + limit);
  }

  /** Counts the epochs before the given one, by binary search. */
  countBefore(epoch: number): number {
    const epochs = this.#epochs;
    let low = 0;
    let high = epochs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (epochs[middle]! < epoch) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Notes that an epoch's folder has appeared. */
  add(epoch: number): void {
    if (!this.#listed) return;
    const position = this.countBefore(epoch);
    if (this.#listed[position] !== epoch) this.#listed.splice(position, 0, epoch);
  }

  /** Notes that an epoch's folder has been deleted. */
  remove(epoch: number): void {
    if (!this.#listed) return;
    const position = this.countBefore(epoch);
    if (this.#listed[position] === epoch) this.#listed.splice(position, 1);
  }

  #list(): number[] {
    const { epochs, otherNames } = listResults(this.results);
    this.#listed = epochs;
    this.#otherNames = otherNames;
    return epochs;
  }

  #existing(find: () => number | undefined): number | undefined {
    const epoch = find();
    if (epoch === undefined || existsSync(epochFolder(this.results, epoch))) return epoch;
    this.#listed = null;
    return find();
  }
}
