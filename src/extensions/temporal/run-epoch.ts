import { isDate } from 'node:util/types';
import type { Client } from '@temporalio/client';
import { ConcordatError, isError } from '../../errors/error.js';
import { readNode } from '../../node/jobs/read-node.js';
import { readPartitions, tableReport, tableSummary } from '../../node/result-readers/partitioned-result.js';
import type { TableSummary } from '../../node/result-readers/table-summary.js';
import { keptSeals } from '../../node/results/index.js';
import { partitionConfig, partitionConfigs } from '../../node/service/partition-nodes.js';
import { batchGatherMs } from '../../node/service/schedule.js';
import { combinedSealFile, readPartitionedBank } from '../../node/setup/partitions.js';
import { throwUsageError } from '../../system/errors.js';
import { type PartitionProgress, progressOf } from './progress.js';
import {
  connectionOptions,
  type TemporalError,
  type TemporalOptions,
  taskQueueOf,
  throwUnavailable,
  withPackages,
} from './sdk.js';
import type { concordatEpoch } from './workflows.js';

/** The time between two reports of progress. */
const PROGRESS_MS = 2000;
/** The length of a workflow's history before any worker has run it: its start, and its first task. */
const EVENTS_OF_NEW_WORKFLOW = 2;
/**
 * The time that a workflow has beyond the limits of its partitions, in heartbeat timeouts. It lets a worker
 * combine the seals or name the partitions that have failed, even if it must first replace a dead one.
 */
const HEARTBEATS_TO_FINISH = 3;

const NO_WORKER_FINISHED = [
  'no worker finished it within its time limit.',
  'Check that a worker runs with this folder, address and namespace, and repeat the run',
].join(' ');

/**
 * The options of {@link runEpoch}.
 *
 * @category Temporal
 * @experimental
 */
export interface RunEpochOptions extends TemporalOptions {
  /**
   * The epoch, counted from 0. All banks must give the same one. Earlier epochs that are not sealed run
   * first.
   */
  readonly epoch: number;
  /**
   * The time by which all exports are complete, in whole seconds. They must stay unchanged until the epoch
   * is sealed. All banks must give the same time, also when they repeat the call.
   */
  readonly cut: Date;
  /**
   * The most partitions that run at once on all workers together, by default all. All banks should give the
   * same.
   */
  readonly parallel?: number | undefined;
  /**
   * The time after which a partition is given up, including all retries. The default is one hour more than
   * `epochs.gatherMs`. Even if no worker runs, the epoch fails after this time for each group of `parallel`
   * partitions, plus three times `heartbeatTimeoutMs`.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * The time without a heartbeat after which a partition is given to another worker. The default is 20
   * seconds.
   */
  readonly heartbeatTimeoutMs?: number | undefined;
  /**
   * Receives the state of every partition, by index, every two seconds. A dead worker shows only after
   * `heartbeatTimeoutMs`. Errors that it throws are ignored.
   */
  readonly onProgress?: ((partitions: readonly PartitionProgress[]) => void) | undefined;
}

/**
 * An epoch that is sealed in all partitions.
 *
 * @category Temporal
 * @experimental
 */
export interface PartitionedEpoch extends TableSummary {
  /** The number of the epoch. */
  readonly epoch: number;
  /** The root of the combined seal, which is the same at all banks. */
  readonly root: string;
  /** The path of the combined seal, for `verifyPartitions`. */
  readonly file: string;
}

/**
 * Runs one epoch of all partitions of a bank as a Temporal workflow, and waits for their combined seal.
 * The bank's workers ({@link runWorker}) do the work, and a quorum of banks must run the same epoch at the
 * same time.
 *
 * The workflow goes on if the caller ends. A second call for the same epoch and cut waits for the running
 * workflow, or else starts another, which keeps the partitions that are sealed. If the exports have changed
 * meanwhile, cancel the workflow, and run the next epoch with a new cut instead.
 *
 * @throws a `TEMPORAL_…` code; `USAGE_INVALID`; `INPUT_UNREADABLE` if the folder is not that of a partitioned
 * bank
 * @example
 * ```ts
 * import { runEpoch } from 'concordat/temporal';
 *
 * try {
 *   const { root } = await runEpoch({ folder: 'north', epoch: 0, cut: new Date('2026-03-31T18:00Z') });
 *   console.info(root);
 * } catch (error) {
 *   // `concordat node init` has not made that folder yet.
 *   console.log((error as { code: string }).code); // INPUT_UNREADABLE
 * }
 * ```
 * @category Temporal
 * @experimental
 */
export async function runEpoch(options: RunEpochOptions): Promise<PartitionedEpoch> {
  await sealEpoch(options);
  return (await readSealedEpoch(options)).result;
}

/**
 * Reads an epoch that all partitions have sealed. Returns the result for programs, and the report for a
 * summary.
 * @internal
 */
export async function readSealedEpoch({ folder, epoch }: Pick<RunEpochOptions, 'folder' | 'epoch'>) {
  const bank = readPartitionedBank(folder);
  const report = tableReport(await readPartitions(bank, epoch));
  const file = combinedSealFile(bank.folder, epoch);
  const result: PartitionedEpoch = { epoch, root: report.root, file, ...tableSummary(report) };
  return { result, report };
}

/**
 * Runs the workflow of {@link runEpoch}, until the combined seal is written.
 * @param onOtherWorkflow receives the id of each other workflow that runs an epoch of this bank at the start
 * @internal
 */
export async function sealEpoch(
  options: RunEpochOptions,
  onOtherWorkflow?: (id: string) => void,
): Promise<void> {
  const bank = readPartitionedBank(options.folder);
  const { count } = bank;
  const { namespace = 'default', epoch, parallel = count, onProgress } = options;
  const { timeoutMs = await defaultTimeoutMs(bank.folder), heartbeatTimeoutMs = 20_000 } = options;
  const cut = isDate(options.cut) ? options.cut.getTime() : Number.NaN;
  if (cut % 1000 !== 0) throwUsageError('cut must be a Date in whole seconds');
  const request = { epoch, cut, count, parallel, timeoutMs, heartbeatTimeoutMs };
  for (const [name, value] of Object.entries(request)) {
    const min = name === 'epoch' ? 0 : 1;
    if (!Number.isSafeInteger(value) || value < min) {
      throwUsageError(`${name} must be a whole number from ${min}`);
    }
  }
  const configs = partitionConfigs(bank);
  const limitMs = Math.ceil(count / parallel) * timeoutMs + HEARTBEATS_TO_FINISH * heartbeatTimeoutMs;

  const { Client, Connection, TimeoutFailure, WorkflowFailedError } = await withPackages(
    () => import('@temporalio/client'),
  );
  const connection = await Connection.connect(connectionOptions(options)).catch((error) =>
    throwUnavailable(options, error),
  );
  let timer: NodeJS.Timeout | undefined;
  try {
    const taskQueue = taskQueueOf(bank);
    const { workflow } = new Client({ connection, namespace });
    const handle = await workflow.start<typeof concordatEpoch>('concordatEpoch', {
      taskQueue,
      workflowId: `${taskQueue}-epoch-${epoch}-cut-${cut}`,
      workflowIdConflictPolicy: 'USE_EXISTING',
      // The service enforces only this limit by itself. Those of the partitions need a worker to take effect.
      workflowExecutionTimeout: limitMs,
      args: [request],
    });
    const report = async (): Promise<void> => {
      const { raw, historyLength } = await handle.describe();
      // Until a worker takes the workflow, the results of an earlier call do not count.
      const isTaken = historyLength > EVENTS_OF_NEW_WORKFLOW;
      const hasResult = configs.map(({ results }) => isTaken && keptSeals.has(results, epoch));
      if (timer) onProgress?.(progressOf(raw.pendingActivities ?? [], hasResult));
    };
    // A lost connection shows in the result.
    if (onProgress) timer = setInterval(() => report().catch(() => {}), PROGRESS_MS);
    if (onOtherWorkflow) {
      // The service may not let this client list workflows, which must not fail the epoch.
      const ids = await runningEpochs(workflow, taskQueue).catch(() => []);
      for (const id of ids) if (id !== handle.workflowId) onOtherWorkflow(id);
    }
    await handle.result();
  } catch (error) {
    if (!(error instanceof WorkflowFailedError)) throwUnavailable(options, error);
    let cause: Error = error;
    while (isError(cause.cause)) cause = cause.cause;
    const reason = error.cause instanceof TimeoutFailure ? NO_WORKER_FINISHED : cause.message;
    throw new ConcordatError<TemporalError>(
      { code: 'TEMPORAL_EPOCH_FAILED', epoch },
      `epoch ${epoch} has no combined seal: ${reason}`,
      { cause: error },
    );
  } finally {
    clearInterval(timer);
    timer = undefined;
    await connection.close();
  }
}

/** Returns the ids of the running workflows of {@link runEpoch} on a bank's task queue. */
async function runningEpochs(workflow: Client['workflow'], taskQueue: string): Promise<string[]> {
  const query = "WorkflowType = 'concordatEpoch' AND ExecutionStatus = 'Running'";
  const ids: string[] = [];
  for await (const listed of workflow.list({ query })) {
    if (listed.taskQueue !== taskQueue) continue;
    // The list lags behind, and may still have a workflow that has just ended.
    const { status } = await workflow.getHandle(listed.workflowId).describe();
    if (status.name === 'RUNNING') ids.push(listed.workflowId);
  }
  return ids;
}

/** Returns the default time limit of a partition, which leaves an hour after the wait for an absent bank. */
async function defaultTimeoutMs(folder: string): Promise<number> {
  const { config, consortium } = await readNode(partitionConfig(folder, 0));
  return batchGatherMs(config.epochs, consortium.manifest) + 3_600_000;
}
