import { join } from 'node:path';
import { ell2 } from '../../crypto/vrf/vrf.js';
import type { Steps } from '../../data/steps.js';
import { unlessRefused } from '../../errors/error.js';
import { StateFile } from '../../host/storage/state-file.js';
import type { FetchedResult } from '../../protocol/effects/effects.js';
import { resultState } from '../../protocol/effects/sealed-output.js';
import type { ResultList } from '../../protocol/model/outcome/result.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { asOutput, throwInputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { makeDirectory } from '../../system/output.js';
import { type NodeProgress, progressCodec, progressIn } from '../storage/node-progress.js';
import type { EpochInfo } from './epoch-file.js';
import * as epochNotes from './epoch-notes.js';
import type { FolderHook } from './folder-hook.js';
import { FolderWriter, type SettingsFacts } from './folder-writer.js';
import { epochFolder, folderWithSeal, hasLateSeal, OBSERVATIONS_FILE, sealsFolder } from './folders.js';
import { InterruptedResults } from './interrupted-results.js';
import { type LateResult, writeLateResult } from './late-result.js';
import { type LateSeal, writeLateSeal } from './late-seal.js';
import { ResultIndex } from './result-index.js';
import { ResultPruner } from './result-pruner.js';
import {
  type NodeResult,
  outcomeOfFetched,
  type PendingResult,
  type ResultSettings,
} from './sealed-result.js';

/**
 * Queues sealed epochs, and has them written to their folders in order. A folder appears atomically by one
 * rename, and its files never change. A result that comes later goes into a subfolder.
 */
export class ResultWriter {
  /** The file that has the progress. The job closes it when a session ends. */
  readonly state: StateFile;
  readonly progress: NodeProgress;
  /** The epochs that have a folder. Whatever adds or deletes a folder must tell it. */
  readonly index: ResultIndex;
  readonly pruner: ResultPruner;
  readonly interrupted: InterruptedResults;
  readonly #folders: FolderWriter;
  readonly #pending = new Map<number, PendingResult>();
  /** The fetched results that wait to be written into a subfolder, by epoch. */
  readonly #late = new Map<number, LateResult>();

  constructor(
    private readonly config: ResultSettings,
    vrf = ell2,
    hooks: readonly FolderHook[] = [],
    facts: SettingsFacts = { countDays: () => undefined, isFiltered: () => false },
  ) {
    this.index = new ResultIndex(config.results);
    this.state = new StateFile(config.directory);
    this.progress = progressIn(this.state);
    this.state.close();
    this.interrupted = new InterruptedResults(this.state, config.directory, config.bank);
    this.pruner = new ResultPruner(
      config,
      this.index,
      this.progress,
      () => this.#pending.size + this.#late.size + this.interrupted.epochs.length > 0,
    );
    this.#folders = new FolderWriter(config, this.index, vrf, hooks, facts, () => this.pruner.sweep());
  }

  /** The epochs that wait to be written, in ascending order. */
  get pending(): number[] {
    return [...this.#pending.keys()].sort((a, b) => a - b);
  }

  /** The epochs whose late results wait to be written. */
  get lateEpochs(): number[] {
    return [...this.#late.keys()];
  }

  /** Returns the time of the newest result in Unix milliseconds, or 0 if none can be read. */
  lastSealTime(): number {
    return epochNotes.lastSealTime(this.config.results, this.index);
  }

  /** Queues a sealed epoch. One that was interrupted gets its result, and the details of its read. */
  add(result: NodeResult, info: EpochInfo | null): void {
    const { epoch, seal } = result.sealed;
    if (epoch < this.progress.published || this.#pending.get(epoch)?.sealed.outcome) return;
    const sealed = this.interrupted.complete(result.sealed);
    const notes = this.interrupted.notesOf(seal);
    this.#pending.set(epoch, { ...result, sealed, info: notes ? { ...notes.info, ...info } : info });
  }

  /** Returns whether it is too late to write an epoch's folder in order. */
  hasPassed(epoch: number): boolean {
    return epoch < this.progress.published || epoch <= (unlessRefused(() => this.index.last()) ?? -1);
  }

  /**
   * Returns whether an epoch that the node would keep has nothing but a seal among those of pruned epochs, as
   * when the operator has copied it there. Such an epoch still gets a folder.
   */
  hasCopiedSeal(epoch: number): boolean {
    const { results } = this.config;
    const copy = epochFolder(sealsFolder(results), epoch);
    if (!unlessRefused(() => this.pruner.wouldKeep(epoch)) || existsSync(join(copy, OBSERVATIONS_FILE))) {
      return false;
    }
    return existsSync(copy) && !hasLateSeal(copy) && !existsSync(epochFolder(results, epoch));
  }

  /** Returns whether an epoch's folder exists, or was pruned. */
  #hasHadFolder(epoch: number): boolean {
    return existsSync(folderWithSeal(this.config.results, epoch)) && !this.hasCopiedSeal(epoch);
  }

  /**
   * Writes the folder of an epoch that the writer has passed, unless it has one.
   * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`
   */
  *addLateSeal(late: LateSeal): Steps {
    const { results } = this.config;
    const { epoch } = late.seal.header;
    if (this.#hasHadFolder(epoch)) return;
    const isKept = this.pruner.wouldKeep(epoch);
    yield* writeLateSeal(results, late, isKept);
    if (isKept) this.index.add(epoch);
    else this.pruner.sealIndex.add(epoch);
  }

  /** Returns an epoch that waits to be written. Its list is null if the bank lacks the sealed rows. */
  unwrittenAt(epoch: number): { readonly seal: Seal; readonly list: ResultList | null } | null {
    const late = this.#late.get(epoch);
    if (late) return late;
    const sealed = this.#awaitingFolder(epoch)?.sealed;
    if (!sealed) return null;
    return { seal: sealed.seal, list: resultState(sealed) === 'complete' ? sealed.outcome!.list : null };
  }

  /** Queues a fetched result: for the epoch's folder if that has nothing else to say, or for a subfolder. */
  addFetched(context: Omit<LateResult, 'seal' | 'list'>, fetched: FetchedResult): void {
    const { seal, list } = fetched;
    const { epoch } = seal.header;
    const pending = this.#awaitingFolder(epoch);
    if (pending && (pending.isFetched || !pending.sealed.outcome)) {
      const sealed = { ...pending.sealed, seal, outcome: outcomeOfFetched(fetched) };
      this.#pending.set(epoch, { ...pending, sealed, isFetched: true });
    } else this.#late.set(epoch, { ...context, seal, list });
  }

  /** Returns a pending result, unless it is replayed although its folder exists or was pruned. */
  #awaitingFolder(epoch: number): PendingResult | undefined {
    const pending = this.#pending.get(epoch);
    return pending && !this.#hasHadFolder(epoch) ? pending : undefined;
  }

  /**
   * Writes all pending epochs, and yields now and then within a large one.
   * @param firstHeld the first epoch that stays pending, because its seal or its rows are being fetched
   * @throws `OUTPUT_FAILED`; the unwritten epochs stay pending
   */
  *flush(onWritten: (epoch: number, folder: string) => void, firstHeld = Number.POSITIVE_INFINITY): Steps {
    for (const epoch of this.pending.filter((each) => each < firstHeld)) {
      const result = this.#pending.get(epoch)!;
      const { manifest, sealed } = result;
      const folder = epochFolder(this.config.results, epoch);
      const seal = sealDocument(manifest, sealed.seal);
      // After losing its state file, a node replays old epochs. Their folders may have been pruned, so look
      // for the kept seal too.
      const kept = folderWithSeal(this.config.results, epoch);
      if (!this.#hasHadFolder(epoch)) yield* this.#folders.write(result);
      else if ((readJson(join(kept, 'seal.json')) as typeof seal | null)?.value !== seal.value) {
        throwInputError(kept, 'it has the result of another consortium. Move it away');
      }
      // The process that renamed the folder into place may have been killed before it synced the name.
      else asOutput(kept, () => makeDirectory(kept));
      if (existsSync(folder)) {
        this.index.add(epoch);
        this.pruner.noteFolder(epoch);
      }
      this.progress.published = epoch + 1;
      this.save();
      this.#pending.delete(epoch);
      onWritten(epoch, folder);
    }

    for (const [epoch, late] of this.#late) {
      if (this.#awaitingFolder(epoch)) continue;
      yield* writeLateResult(this.config, late);
      this.#late.delete(epoch);
      this.pruner.noteLateResult(epoch);
    }
  }

  /**
   * Stores the progress durably, and deletes the collected data of the epochs that are written.
   * @throws `OUTPUT_FAILED`
   */
  save(): void {
    this.state.transaction(() => {
      this.state.set('progress', progressCodec, this.progress);
      this.interrupted.removeBefore(this.progress.published);
    });
  }
}
