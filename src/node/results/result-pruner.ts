import { join } from 'node:path';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { removeBaseStore } from '../../host/storage/base-store.js';
import { asOutput } from '../../system/errors.js';
import { existsSync, readdirSync, renameSync, rmSync, statSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { type FileContent, temporaryBeside } from '../../system/output.js';
import { LineStore } from '../storage/line-store.js';
import type { NodeProgress } from '../storage/node-progress.js';
import { basesPath } from '../storage/store.js';
import { storeFolder } from '../storage/store-folder.js';
import { bestSealFile, breaksFolder, epochFolder, OBSERVATIONS_FILE, sealsFolder } from './folders.js';
import { KeptBases, type OrderedStore } from './kept-bases.js';
import { type ListFile, readListFile } from './list-file.js';
import { missedDaysFolder } from './missed-days.js';
import * as observedEpochs from './observed-epochs.js';
import { ResultIndex } from './result-index.js';
import type { ResultSettings } from './sealed-result.js';

/** Deletes the result folders beyond `keepResults`, and then the bases and breaks that only they needed. */
export class ResultPruner {
  /** The epochs among the kept seals. Whatever adds one must tell it. */
  readonly sealIndex: ResultIndex;
  #isSwept = false;
  #prunedAt = 0;
  readonly #keptBases: KeptBases;
  #basesPrunedAt = 0;
  /** The epoch before which no folder has rows, as far as the pruning of bases has searched. */
  #rowlessBefore = 0;
  /** The version before which this process has pruned the store of breaks, once it has done so. */
  #breaksPrunedBefore: number | undefined;

  /** @param hasUnwritten returns whether any result waits to be written */
  constructor(
    private readonly config: ResultSettings,
    private readonly index: ResultIndex,
    private readonly progress: Readonly<NodeProgress>,
    private readonly hasUnwritten: () => boolean,
  ) {
    this.sealIndex = new ResultIndex(sealsFolder(config.results));
    this.#keptBases = new KeptBases(config.results);
  }

  /** Notes that an epoch has got its folder. */
  noteFolder(epoch: number): void {
    // A node that has lost its state file may fill a gap among its older results.
    this.#rowlessBefore = Math.min(this.#rowlessBefore, epoch);
  }

  /** Returns whether a folder of this epoch would be among the newest `keepResults`. */
  wouldKeep(epoch: number): boolean {
    const { keepResults = Number.POSITIVE_INFINITY } = this.config;
    const newer = this.index.countBefore(Number.POSITIVE_INFINITY) - this.index.countBefore(epoch + 1);
    return newer < keepResults;
  }

  /** Notes that an epoch has got a late result, which may need another base. */
  noteLateResult(epoch: number): void {
    this.#keptBases.forget(epoch);
  }

  /**
   * Removes the temporary files of a process that was killed while it wrote or pruned. It does so once,
   * because the folders grow with each epoch.
   */
  sweep(): void {
    if (this.#isSwept) return;
    const { results, directory } = this.config;
    const folders = [
      results,
      directory,
      sealsFolder(results),
      observedEpochs.storeFolder(results),
      missedDaysFolder(results),
      breaksFolder(directory),
    ];
    const indexByFolder = new Map([
      [results, this.index],
      [sealsFolder(results), this.sealIndex],
    ]);
    for (const folder of folders.filter((each) => existsSync(each) && statSync(each).isDirectory())) {
      const names = indexByFolder.get(folder)?.takeOtherNames() ?? readdirSync(folder);
      for (const name of names) {
        if (/^(\d+((\.\w+)?\.json)?|node\.sqlite)\.tmp-[\da-f]{12}$/.test(name)) {
          rmSync(join(folder, name), { recursive: true, force: true });
        }
      }
    }
    this.#isSwept = true;
  }

  /**
   * Deletes the bases and breaks that no remaining folder refers to, if `keepResults` is set.
   * @param tableEpochs the first epoch of each manifest's table, up to the one in force
   * @param current the root of the next epoch's base, or null while the bank fetches it
   * @param store the store of the manifest in force
   * @param pruneBefore deletes the earlier bases from that store
   * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`
   */
  pruneBases(
    tableEpochs: readonly number[],
    current: Uint8Array | null,
    store: OrderedStore,
    pruneBefore: (root: Uint8Array) => void,
  ): void {
    const { directory } = this.config;
    if (this.#basesPrunedAt === this.#prunedAt || this.hasUnwritten()) return;
    const oldest = this.#oldestListFile();
    const needed = oldest && (oldest.previous ?? oldest.result);
    // After a crash, a folder may be ahead of the progress. The bank then repeats that epoch, from the base
    // before it.
    if (needed && needed.epoch >= this.progress.published) return;
    if (needed) {
      const breaks = new LineStore(breaksFolder(directory));
      this.#breaksPrunedBefore = breaks.pruneBefore(needed.changedIn, this.#breaksPrunedBefore);
    }
    // A bank that only follows the seals has no rows in any folder, but it fetches every base.
    const root = needed ? fromHex(needed.base) : current;
    if (!root) return;
    this.#keptBases.update(this.index.allFrom(0), store, tableEpochs.at(-1)!);
    const firstNeeded = tableEpochs.findLast((first) => !needed || first <= needed.epoch)!;
    const tableEpoch = Math.min(firstNeeded, this.#keptBases.firstTableEpoch);
    for (const first of tableEpochs.filter((each) => each < tableEpoch)) {
      asOutput(directory, () => removeBaseStore(basesPath(storeFolder(directory, first))));
    }
    if (tableEpoch === tableEpochs.at(-1)) {
      const first = this.#keptBases.firstStored([root, current ?? root]);
      if (first) pruneBefore(first);
    }
    this.#basesPrunedAt = this.#prunedAt;
  }

  /** Reads the file of the oldest result with rows. It visits each folder without rows only once. */
  #oldestListFile(): ListFile | null {
    for (;;) {
      const epoch = this.index.firstFrom(this.#rowlessBefore);
      if (epoch === undefined) return null;
      const file = readListFile(epochFolder(this.config.results, epoch));
      if (file) return file;
      this.#rowlessBefore = epoch + 1;
    }
  }

  /**
   * Deletes the oldest result folder beyond `keepResults`, but keeps its seal. One call deletes one
   * folder, so that a backlog does not delay an epoch. Only folders of epochs before `published` are
   * counted or touched.
   * @param keptEpoch an epoch that must stay; later folders are then neither counted nor touched
   * @throws `OUTPUT_FAILED`
   */
  prune(onRemoved: (epoch: number) => void, keptEpoch = Number.POSITIVE_INFINITY): void {
    const end = Math.min(this.progress.published, keptEpoch + 1);
    const { results, keepResults } = this.config;
    if (keepResults === undefined || this.#prunedAt === end || !existsSync(results)) return;
    asOutput(results, () => {
      this.sweep();
      // This comes before the count, because it notices folders that the operator has archived.
      const oldest = this.index.firstFrom(0);
      if (oldest === undefined || this.index.countBefore(end) <= keepResults) {
        this.#prunedAt = end;
        return;
      }

      const folder = epochFolder(results, oldest);
      const removed = temporaryBeside(folder);
      this.#keepSeal(oldest);
      renameSync(folder, removed);
      this.index.remove(oldest);
      onRemoved(oldest);
      // If the deletion fails, the next sweep finishes it.
      this.#isSwept = false;
      rmSync(removed, { recursive: true });
      this.#isSwept = true;
    });
  }

  /**
   * Copies the best seal of a folder that is about to be deleted, and the files from which the ledger is
   * computed.
   */
  #keepSeal(epoch: number): void {
    const { results } = this.config;
    const folder = epochFolder(results, epoch);
    if (!existsSync(bestSealFile(folder))) return;
    const observations = join(folder, OBSERVATIONS_FILE);
    const further = new Map<string, FileContent>();
    if (existsSync(observations)) further.set(OBSERVATIONS_FILE, [readInput(observations)]);
    observedEpochs.copySeal(results, epoch, sealsFolder(results), further);
    this.sealIndex.add(epoch);
  }
}
