/**
 * Runs the partitions of a large table on a bank's own [Temporal](https://temporal.io) service. It needs the
 * optional packages `@temporalio/activity`, `client`, `worker` and `workflow`.
 *
 * Temporal decides where and when a partition runs, and may run an activity twice. Two checks keep the bank
 * from signing twice nevertheless. The lock of a partition's write-ahead log admits one process to a folder,
 * and is never taken from a process that may be alive. The guard in `copy-guard.ts` admits one folder among
 * copies.
 *
 * @module concordat/temporal
 * @categoryDescription Temporal
 * Workers that run a bank's partitions, and the workflow that combines their seals.
 */

export type { TableSummary } from '../../node/result-readers/table-summary.js';
export type { PartitionProgress } from './progress.js';
export { type PartitionedEpoch, type RunEpochOptions, runEpoch } from './run-epoch.js';
export { type RunWorkerOptions, runWorker } from './run-worker.js';
export type { TemporalOptions } from './sdk.js';
