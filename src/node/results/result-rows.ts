import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { RemovalDoubts, Result } from '../../protocol/model/outcome/result.js';
import { resultRoot } from '../../protocol/model/outcome/result-tree.js';
import { resultRootOf, type Seal } from '../../protocol/model/seal/seal.js';
import type { ReportedOutcome } from '../../report/model/outcome-details.js';
import { throwInputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { monotonicTime, nextTurn } from '../../system/time.js';
import { readStateLabel } from '../storage/state-version.js';
import { type ListFile, type ResultReference, removalDoubtsIn } from './list-file.js';
import { RowStore, throwUnavailable } from './row-store.js';

/** The milliseconds after which a long read lets the node handle its messages. */
const SLICE_MS = 10;

/** The result from which changes start, and the reasons for which a key that is gone may still exist. */
export interface ChangesStart {
  readonly previous: ResultReference | null;
  readonly doubts: RemovalDoubts;
}

/**
 * Opens the {@link RowStore} of one complete result, anew for each read.
 *
 * Methods throw `RESULT_UNAVAILABLE` if the result has been pruned since its folder was opened,
 * `INPUT_UNREADABLE` and `VERSION_UNSUPPORTED`.
 */
export class ResultRows {
  /** @param directory the node's state folder */
  constructor(
    private readonly result: { epoch: number; manifest: Manifest; seal: Seal; folder: string },
    private readonly directory: string,
    private readonly list: ListFile,
  ) {}

  /** Opens the store. The caller must close it. */
  open(): RowStore {
    this.#expectNotPruned();
    readStateLabel(this.directory);
    return new RowStore(this.result.manifest, this.directory, this.list.tableEpoch);
  }

  /** Calls a function while the store is open. */
  read<T>(use: (store: RowStore) => T): T {
    const store = this.open();
    try {
      return use(store);
    } catch (error) {
      this.#expectNotPruned();
      throw error;
    } finally {
      store.close();
    }
  }

  /** Like {@link read}, for a function that pauses. */
  async readInTurns<T>(use: (store: RowStore) => Promise<T>): Promise<T> {
    const store = this.open();
    try {
      return await use(store);
    } catch (error) {
      this.#expectNotPruned();
      throw error;
    } finally {
      store.close();
    }
  }

  /**
   * Yields what `find` finds in the store, without holding up the node. An undefined item is left out, and
   * only allows a pause.
   */
  async *stream<T>(find: (store: RowStore) => Iterable<T | undefined>): AsyncGenerator<T, void> {
    const store = this.open();
    try {
      let pauseAt = monotonicTime() + SLICE_MS;
      for (const item of find(store)) {
        if (item !== undefined) yield item;
        if (monotonicTime() < pauseAt) continue;
        await nextTurn();
        pauseAt = monotonicTime() + SLICE_MS;
      }
    } catch (error) {
      this.#expectNotPruned();
      throw error;
    } finally {
      store.close();
    }
  }

  /** Returns where this result's changes start, given its outcome. */
  changesStart(outcome: ReportedOutcome): ChangesStart {
    const { result, previous } = this.list;
    return { previous, doubts: removalDoubtsIn(this.result, outcome, result, previous) };
  }

  /** Checks the rows that the store has given against the seal. */
  expectSealed(rows: Result): void {
    const { folder, seal } = this.result;
    if (!equalBytes(resultRoot(rows), resultRootOf(seal))) {
      throwInputError(folder, 'its rows are not the sealed ones');
    }
  }

  /**
   * Checks that the result still has its folder. Its base is pruned only after that, and a read of a pruned
   * base fails with an error that has no code.
   */
  #expectNotPruned(): void {
    const { epoch, folder } = this.result;
    if (!existsSync(folder)) throwUnavailable(epoch, `this bank has pruned epoch ${epoch}`);
  }
}
