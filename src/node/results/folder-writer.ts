import { runOf } from '../../consortium/signing/run.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { reportOfRow } from '../../data/records/unreadable.js';
import type { Steps } from '../../data/steps.js';
import { unlessRefused } from '../../errors/error.js';
import { notComparedOf, resultState } from '../../protocol/effects/sealed-output.js';
import { sketchKeyOf } from '../../protocol/model/draft/new-view.js';
import { silentBanksOf } from '../../protocol/model/outcome/removals.js';
import { type OutcomeRow, storedChanges } from '../../protocol/model/outcome/result.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import { isSkipped } from '../../protocol/model/seal/reconfiguration-document.js';
import { needsResolution } from '../../protocol/model/seal/seal.js';
import { REJECTS_FILE, rejectsCsv } from '../../report/files/result-texts.js';
import { CHANGES_FILE, changesCsv, tableStyleOf } from '../../report/files/table-csv.js';
import { asOutput } from '../../system/errors.js';
import { jsonText } from '../../system/json-file.js';
import { type FileContent, lazily, type OutputFiles, replaceDirectoryInSteps } from '../../system/output.js';
import { runFields } from '../storage/epoch-names.js';
import type { FolderHook } from './folder-hook.js';
import { epochFolder } from './folders.js';
import { LIST_FILE, type ListFile, latestListFile, listJson, removalDoubtsIn } from './list-file.js';
import type { ResultIndex } from './result-index.js';
import { RowStore } from './row-store.js';
import { aboutEpoch, type PendingResult, type ResultSettings } from './sealed-result.js';
import { TrailFinder } from './trails.js';

/** The facts about an epoch that follow from a node's other settings. */
export interface SettingsFacts {
  /** Records the scheduled days that an epoch's seal passes over, and returns the first that is still owed. */
  countDays(pending: PendingResult): string | undefined;
  /** Returns whether the bank selects the rows of that epoch by a filter. */
  isFiltered(pending: PendingResult): boolean;
}

/** Composes and writes the files of a sealed epoch's folder. It must be given the epochs in order. */
export class FolderWriter {
  /** The latest result with rows that was written. It is undefined until the folders have been searched. */
  #latest: Pick<ListFile, 'tableEpoch' | 'result'> | null | undefined;

  /** @param sweep removes the temporary files of an earlier process */
  constructor(
    private readonly config: ResultSettings,
    private readonly index: ResultIndex,
    private readonly vrf: Suite['vrf'],
    private readonly hooks: readonly FolderHook[],
    private readonly facts: SettingsFacts,
    private readonly sweep: () => void,
  ) {}

  /**
   * Writes the folder of a sealed epoch. It reads the store by itself, because the bank may have closed it.
   * The changes of breaks are durable before the folder that refers to them, and are ignored if a crash comes
   * in between.
   * @throws `OUTPUT_FAILED`
   */
  *write(pending: PendingResult): Steps {
    const { manifest, bank, sealed, tableEpoch, info, consortium, isFetched, rejects = [] } = pending;
    const { epoch, seal, draft } = sealed;
    const { results, directory } = this.config;
    const state = resultState(sealed);
    const notCompared = notComparedOf(manifest, sealed);
    const write = (files: Map<string, FileContent>, details = {}) => {
      const run = runFields(runOf(seal.header));
      const about = {
        ...aboutEpoch(manifest, { epoch, bank, state, isFetched, notCompared }),
        ...run,
        owedDay: this.facts.countDays(pending),
        ...details,
        ...info,
        ...(rejects.length > 0 && { unreadableRows: rejects.map(reportOfRow) }),
      };
      if (rejects.length > 0) files.set(REJECTS_FILE, rejectsCsv(rejects));
      files.set('seal.json', jsonText(sealDocument(manifest, seal)));
      return this.#writeFolder(epoch, files.set('epoch.json', jsonText(about)));
    };
    if (state !== 'complete') {
      yield* write(new Map());
      return;
    }
    // A damaged list must not keep the bank out of later epochs. Without it, this result is written as a
    // whole.
    if (this.#latest === undefined) {
      this.#latest = unlessRefused(() => latestListFile(results, this.index.allFrom(0)));
    }
    const stored = new RowStore(manifest, directory, tableEpoch);
    try {
      const latest = this.#latest && { ...this.#latest.result, ids: null };
      // Another table has other digests, so the breaks of its first result are stored as a whole.
      const earlier = this.#latest?.tableEpoch === tableEpoch ? latest : null;
      const sketchKey = draft ? sketchKeyOf(manifest, this.vrf.proofToHash(draft.saltProof)) : null;
      const trails = new TrailFinder(this.config, stored, pending);
      // A bank that mirrors the others' rows takes them from the changes, and has no copy to correct.
      const computed = this.config.ownRowsOnly ? { ...sealed.outcome!, news: [] } : sealed.outcome!;
      const added = yield* stored.add(epoch, computed, sketchKey, earlier, sealed.proofs, (own) =>
        trails.find(own),
      );
      // A damaged store has been set aside. Waiting for its rows would keep the bank out of all later epochs.
      if (!added) {
        const { isFetched: _, ...rowless } = pending;
        yield* this.write({ ...rowless, sealed: { ...sealed, outcome: null } });
        return;
      }
      const earlierRows = latest && unlessRefused(() => stored.findEarlier(latest, consortium?.previous));
      const previous = earlierRows && latest;
      const outcome = { ...sealed.outcome!, ...added.result, breaks: added.breaks };
      const silent = silentBanksOf(notCompared);
      const wasSkipped = consortium && ((each: number) => isSkipped(consortium, each));
      const files = new Map<string, FileContent>();
      // Only the banks that computed a result know its breaks.
      for (const hook of isFetched ? [] : this.hooks) {
        const sealedEpoch = { epoch, manifest, outcome, silent, isSkipped: wasSkipped };
        const further = yield* hook.filesOf(sealedEpoch, earlierRows, results);
        for (const [name, content] of further) files.set(name, content);
      }
      const mayBeCertified =
        manifest.rules.fetchesResults && needsResolution(manifest, seal) && !seal.resolution;
      const reference = {
        ...added.reference,
        silent,
        isFetched,
        isFiltered: this.facts.isFiltered(pending) || undefined,
        isUncertified: mayBeCertified || undefined,
      };
      const doubts = removalDoubtsIn({ manifest, seal }, outcome, reference, latest);
      const forgotten: OutcomeRow[] = [];
      const changes = storedChanges(earlierRows, { ...added.result, ...doubts }, forgotten);
      files.set(CHANGES_FILE, changesCsv(manifest.schema, changes, tableStyleOf(added.result.list)));
      // Files are written in order, and the forgotten keys are known only after the changes.
      const result = () => stored.withForgotten(reference, forgotten);
      files.set(
        LIST_FILE,
        lazily(() =>
          listJson(epochFolder(results, epoch), { directory, tableEpoch, result: result(), previous }),
        ),
      );
      yield* write(files, { changesSince: previous?.epoch ?? null });
      this.#latest = { tableEpoch, result: result() };
    } finally {
      stored.close();
    }
  }

  /**
   * Writes the folder of an epoch, which must not exist.
   * @throws `OUTPUT_FAILED`
   */
  #writeFolder(epoch: number, files: OutputFiles): Steps {
    asOutput(this.config.results, () => this.sweep());
    return replaceDirectoryInSteps(epochFolder(this.config.results, epoch), files);
  }
}
