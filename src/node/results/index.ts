/**
 * The folder `results` owns what a node has stored of each epoch. It writes, prunes, lists and reads the
 * epochs' folders. Within the node, it depends only on `storage`.
 *
 * `EpochOpener` and `openEpochFolder` verify an epoch's seal, and give its rows. `EpochExaminer`,
 * `EpochSummaries` and `epochNotes` only describe epochs, and vouch for no table.
 *
 * All other code imports this file, as the check of layers enforces, with two exceptions. Backups copy the
 * files one by one, and so import the paths in `folders.ts`. The job of reconciliation creates the one
 * `ResultWriter`, which is exported here only as a type, so that commands that read do not load it.
 */

export { EpochExaminer } from './epoch-examiner.js';
export { type EpochInfo, runFields } from './epoch-file.js';
export { epochName } from './epoch-names.js';
export * as epochNotes from './epoch-notes.js';
export {
  type CompleteResult,
  EpochOpener,
  type FolderResult,
  hasFolder,
  isEpochFolder,
  openEpochFolder,
  type StoredEpoch,
} from './epoch-opener.js';
export { EpochSummaries, type EpochSummary } from './epoch-summaries.js';
export type { ComputedEpoch, FolderHook } from './folder-hook.js';
export { OBSERVATIONS_FILE } from './folders.js';
export * as keptSeals from './kept-seals.js';
export { LIST_FILE, listShape, type ResultReference, removalDoubtsIn } from './list-file.js';
export { lostRowsWarning } from './lost-rows.js';
export { type DayRange, type MissedDays, readMissedDays, writeMissedDays } from './missed-days.js';
export * as observedEpochs from './observed-epochs.js';
export { breakOutlinesIn, keyBreaksIn, type StoredOutcome, storedRowFinder } from './outcome-lines.js';
export { epochsIn, ResultIndex } from './result-index.js';
export type { ResultWriter } from './result-writer.js';
export type { RowStore } from './row-store.js';
export { notComparedOf, type PendingResult, resultState } from './sealed-result.js';
