/**
 * The folder `results` owns what a node has stored of each epoch. It writes, prunes, lists and reads the
 * epochs' folders. Within the node, it depends only on `storage`.
 *
 * `EpochOpener` verifies an epoch's seal, and gives its rows and breaks. So does `openEpochFolder`, for a command
 * that is given only that folder. No other name vouches for a table.
 *
 * All other code imports this file, as the check of layers enforces, with two exceptions. Backups copy and
 * compare the files themselves, and so import their paths and the list's shape. The job of reconciliation creates
 * the one `ResultWriter`, which is exported here only as a type, so that commands that read do not load it.
 */

export { EpochExaminer } from './epoch-examiner.js';
export type { EpochInfo } from './epoch-file.js';
export * as epochNotes from './epoch-notes.js';
export { type CompleteResult, EpochOpener, type FolderResult, openEpochFolder } from './epoch-opener.js';
export { EpochSummaries, type EpochSummary } from './epoch-summaries.js';
export type { ComputedEpoch, FolderHook } from './folder-hook.js';
export { OBSERVATIONS_FILE } from './folders.js';
export * as keptSeals from './kept-seals.js';
export { LIST_FILE } from './list-file.js';
export type { DayRange, MissedDays } from './missed-days.js';
export * as missedDaysFile from './missed-days.js';
export * as observedEpochs from './observed-epochs.js';
export type { StoredOutcome } from './outcome-lines.js';
export { ResultIndex } from './result-index.js';
export type { ChangesStart } from './result-rows.js';
export type { ResultWriter } from './result-writer.js';
export type { RowStore } from './row-store.js';
export type { PendingResult } from './sealed-result.js';
