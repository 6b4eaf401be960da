import type { BaseStore } from '../../../data/base/base.js';
import { unlessRefused } from '../../../errors/error.js';
import type { ResultWriter } from '../../results/index.js';
import type { SearchState, StoreMark } from './gaps.js';
import type { ResultInventory } from './result-inventory.js';

/** The number of kept epochs that are examined again after each seal. */
const RECHECKED_PER_SEAL = 3;

/**
 * Knows which epochs have yet to be examined for a gap. A node keeps its results without limit, and a nightly
 * job starts every night, so a start goes on from where the last session stopped. All results are examined
 * again at once only if the store of their rows or of their breaks has been lost. Otherwise a few are, in
 * turn, after each seal, so that damage to a single folder is found too.
 */
export class GapSearch {
  /** The epochs that wait. The last ones are taken first, so the newest come last. */
  #unexamined: number[];
  /** The contents of the stores on which the findings so far rely. */
  #mark: StoreMark | null;
  /** The first unwritten epoch when the stores were last checked, or null while a check is due. */
  #checkedAt: number | null = null;
  /** The first epoch that this session does not answer for, or null until it has checked the stores. */
  #before: number | null = null;
  /** The epoch from which kept results are next examined again. */
  #recheckFrom: number;

  /**
   * @param stored the state that an earlier session has left
   * @param gaps the epochs in which that session knew of a gap
   */
  constructor(
    private readonly own: Pick<ResultInventory, 'hasMark' | 'markStores'>,
    private readonly results: Pick<ResultWriter, 'index' | 'progress' | 'pending' | 'lateEpochs'>,
    stored: SearchState | null,
    gaps: readonly number[],
  ) {
    this.#mark = stored?.mark ?? null;
    this.#recheckFrom = stored?.recheckFrom ?? 0;
    // A node that has lost its state file writes old epochs again.
    const newer = this.#keptFrom(Math.min(stored?.before ?? 0, results.progress.published));
    const oldest = unlessRefused(() => results.index.firstFrom(0)) ?? Number.POSITIVE_INFINITY;
    const pruned = gaps.filter((epoch) => epoch < oldest);
    const epochs = new Set([...pruned, ...(stored?.except ?? []), ...newer]);
    this.#unexamined = [...epochs].sort((a, b) => a - b);
  }

  /** The number of epochs that wait. */
  get size(): number {
    return this.#unexamined.length;
  }

  /** The state to store, or null until the stores have been checked. */
  get state(): SearchState | null {
    if (this.#before === null) return null;
    // A fetched result has closed its gap, but a crash may lose it until it is written.
    const except = [...this.#unexamined, ...this.results.lateEpochs];
    return { before: this.#before, except, mark: this.#mark!, recheckFrom: this.#recheckFrom };
  }

  add(epoch: number): void {
    this.#unexamined.push(epoch);
  }

  /** Adds the next few of the kept epochs, unless others still wait. After the newest, it starts again. */
  recheck(): void {
    if (this.size > 0) return;
    const next = (epoch: number): number[] =>
      unlessRefused(() => this.results.index.allFrom(epoch, RECHECKED_PER_SEAL)) ?? [];
    const epochs = [...new Set([...next(this.#recheckFrom), ...next(0)])].slice(0, RECHECKED_PER_SEAL);
    this.#recheckFrom = (epochs.at(-1) ?? -1) + 1;
    this.#unexamined = epochs;
  }

  /** Removes and returns up to `count` of the newest epochs that wait. */
  take(count: number): number[] {
    return count > 0 ? this.#unexamined.splice(-count) : [];
  }

  /** Notes that the store has got another base. */
  onFetched(): void {
    this.#checkedAt = null;
  }

  /** Starts the search again if a store has been lost. It looks only if a result has come since it last did. */
  checkStores(bases: BaseStore): void {
    const { published } = this.results.progress;
    if (this.#checkedAt === published) return;
    if (this.#mark && !this.own.hasMark(this.#mark, bases)) {
      this.#unexamined = this.#keptFrom(0);
      this.#mark = null;
    }
    this.#mark = this.own.markStores(bases, this.#mark);
    this.#checkedAt = published;
    this.#before = published;
  }

  /** Returns the epochs from this one on that have a folder, and those that wait for one. */
  #keptFrom(epoch: number): number[] {
    const { index, pending } = this.results;
    return [...(unlessRefused(() => index.allFrom(epoch)) ?? []), ...pending];
  }
}
