/**
 * The activities of a bank's workers. Temporal receives only the codes of errors, whose messages may quote a
 * record.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ApplicationFailure, Context } from '@temporalio/activity';
import { WithStartWorkflowOperation } from '@temporalio/client';
import { isConcordatError } from '../../errors/error.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { readPartitions } from '../../node/result-readers/partitioned-result.js';
import { readConfig } from '../../node/service/config.js';
import { errorFields, type LogFields, type NodeLog } from '../../node/service/logger.js';
import { partitionConfig } from '../../node/service/partition-nodes.js';
import { combinedSealFile, type PartitionedBank } from '../../node/setup/partitions.js';
import { readProgress } from '../../node/storage/node-progress.js';
import { readStateLabel, storeFolderNames } from '../../node/storage/state-version.js';
import { asOutput } from '../../system/errors.js';
import { jsonText } from '../../system/json-file.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import { builtProgram } from '../../system/thread.js';
import { claimFolder } from './copy-guard.js';
import type { LogLine } from './job-process.js';
import { type PartitionProgress, progressAfter } from './progress.js';
import type { Activities, EpochCut, SwapResult, TokenSwap } from './workflows.js';

/** The time that a node is given to close before it is killed. */
const CLOSE_TIMEOUT_MS = 60_000;

/** Returns the activities of a bank. */
export function createActivities(bank: PartitionedBank, log: NodeLog): Activities {
  return {
    runPartition: (partition, target) =>
      asActivity(log, { partition, ...target }, (report) =>
        runPartition(bank, partition, target, log, report),
      ),
    combineSeals: (target) => asActivity(log, { ...target }, () => combineSeals(bank, target)),
  };
}

/**
 * Sends heartbeats with the state that `work` reports, and keeps the messages of its errors out of Temporal.
 */
async function asActivity<T>(
  log: NodeLog,
  subject: LogFields,
  work: (report: (line: LogLine) => void) => Promise<T>,
): Promise<T> {
  const context = Context.current();
  let progress: PartitionProgress = { state: 'starting' };
  const sendHeartbeat = (): void => context.heartbeat(progress);
  // Temporal shows the last heartbeat of an earlier attempt until this one sends its own.
  sendHeartbeat();
  const timer = setInterval(sendHeartbeat, context.info.heartbeatTimeoutMs! / 4);
  try {
    return await work((line) => {
      const before = progress;
      progress = progressAfter(before, line);
      if (progress !== before) sendHeartbeat();
    });
  } catch (error) {
    // Temporal counts an activity as cancelled only if it throws the reason of this signal.
    context.cancellationSignal.throwIfAborted();
    if (error instanceof ApplicationFailure) throw error;
    // Seals are final, so no further attempt can help. The message has only times and indexes.
    if (isConcordatError(error, 'PARTITION_CUT') || isConcordatError(error, 'PARTITION_FOREIGN')) {
      throw finalFailure(error.code, error.message);
    }
    const fields = errorFields(error);
    log.write('error', 'activity failed', { ...subject, ...fields });
    throw failure(fields.code);
  } finally {
    clearInterval(timer);
  }
}

/** Returns a failure that Temporal retries, because another worker or a later attempt may not have it. */
const failure = (code: string, reason = 'the log of the worker says more'): ApplicationFailure =>
  ApplicationFailure.retryable(`${code}: ${reason}`, code);

const finalFailure = (code: string, reason: string): ApplicationFailure =>
  ApplicationFailure.nonRetryable(`${code}: ${reason}; run the next epoch with a new cut`, code);

async function runPartition(
  bank: PartitionedBank,
  partition: number,
  { epoch, cut }: EpochCut,
  log: NodeLog,
  report: (line: LogLine) => void,
) {
  const { client, info, cancellationSignal } = Context.current();
  // The arguments come from Temporal, and become part of a path.
  if (
    ![partition, epoch, cut].every((each) => Number.isSafeInteger(each) && each >= 0) ||
    partition >= bank.count
  ) {
    throw ApplicationFailure.nonRetryable('there is no such partition or epoch', 'USAGE_INVALID');
  }
  const config = partitionConfig(bank.folder, partition);
  const { directory } = readConfig(config).orThrow();
  // A newer folder is refused before it gets a token.
  readStateLabel(directory);
  const workflowId = `${info.taskQueue}-folder-${partition}`;
  const swap = (request: TokenSwap): Promise<SwapResult> =>
    client.withAbortSignal(cancellationSignal, () =>
      client.workflow.executeUpdateWithStart('swap', {
        args: [request],
        startWorkflowOperation: new WithStartWorkflowOperation('concordatFolder', {
          workflowId,
          taskQueue: info.taskQueue,
          args: [null],
          workflowIdConflictPolicy: 'USE_EXISTING',
        }),
      }),
    );
  // A state folder that is not mounted must not be created, nor become the registered one.
  if (!existsSync(directory)) {
    throw failure('LOG_MISSING', 'this worker has no state folder of the partition');
  }
  // The node takes the lock itself. This only saves starting a process that would fail.
  for (const store of storeFolderNames(directory)) {
    await FileLock.expectFree(nodeFileSystem, join(directory, store, 'lock'));
  }
  if (!(await claimFolder(directory, swap))) {
    const reason = `this folder is not the one that was started last, according to the workflow ${workflowId}`;
    log.write('error', 'folder is a copy', { partition, reason });
    throw failure('FOLDER_COPIED', reason);
  }
  log.write('info', 'partition started', { partition, epoch, attempt: info.attempt });
  let code = 'NODE_STOPPED';
  await runNode(config, { epoch, cut }, cancellationSignal, ({ level, event, fields }) => {
    if (event === 'partition failed') code = String(fields.code);
    log.write(level, event, { partition, ...fields });
    report({ level, event, fields });
  });
  if (readProgress(directory).published <= epoch) throw failure(code);
}

/** Runs a partition's node in a child process, and waits until that process has ended. */
async function runNode(
  config: string,
  { epoch, cut }: EpochCut,
  signal: AbortSignal,
  onLine: (line: LogLine) => void,
) {
  signal.throwIfAborted();
  const child = fork(
    builtProgram('extensions/temporal/job-process.js'),
    [config, String(epoch), String(cut)],
    {
      execArgv: [],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    },
  );
  child.on('message', (line) => onLine(line as LogLine));
  let killer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    child.kill('SIGTERM');
    killer = setTimeout(() => child.kill('SIGKILL'), CLOSE_TIMEOUT_MS);
  };
  signal.addEventListener('abort', stop);
  try {
    await once(child, 'close');
  } finally {
    signal.removeEventListener('abort', stop);
    clearTimeout(killer);
  }
}

async function combineSeals(bank: PartitionedBank, { epoch, cut }: EpochCut): Promise<void> {
  const { document: combined } = await readPartitions(bank, epoch);
  if (combined.cut !== cut) {
    throw finalFailure(
      'PARTITION_CUT',
      `the epoch was sealed with the cut ${new Date(combined.cut).toJSON()}`,
    );
  }
  const file = combinedSealFile(bank.folder, combined.epoch);
  asOutput(file, () => makeDirectory(dirname(file)));
  replaceFile(file, jsonText(combined));
}
