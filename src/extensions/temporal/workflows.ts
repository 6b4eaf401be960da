/**
 * The workflows. Temporal bundles this file and replays it in a sandbox, so it must be deterministic and
 * import nothing else. Temporal stores every argument, result and error message, so none of them may contain
 * a record.
 */

import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  allHandlersFinished,
  condition,
  continueAsNew,
  defineUpdate,
  isCancellation,
  proxyActivities,
  setHandler,
  workflowInfo,
} from '@temporalio/workflow';

/** An epoch with its cut, in Unix milliseconds. Every attempt of every partition gets the same one. */
export interface EpochCut {
  readonly epoch: number;
  readonly cut: number;
}

/** The argument of {@link concordatEpoch}. */
export interface EpochRequest extends EpochCut {
  readonly count: number;
  readonly parallel: number;
  readonly timeoutMs: number;
  readonly heartbeatTimeoutMs: number;
}

/** The activities of a bank. Both can be repeated at any time. */
export interface Activities {
  /** Runs a partition's node until it has the seal of an epoch. */
  runPartition(partition: number, target: EpochCut): Promise<void>;
  /** Verifies the seals of all partitions, and writes their combined seal. */
  combineSeals(target: EpochCut): Promise<void>;
}

/** The number of attempts to combine the seals. */
const COMBINE_ATTEMPTS = 5;

/** Runs one epoch of all partitions at one bank, and makes their combined seal. */
export async function concordatEpoch(request: EpochRequest): Promise<void> {
  const { epoch, cut, count, parallel, timeoutMs, heartbeatTimeoutMs } = request;
  const options = {
    scheduleToCloseTimeout: timeoutMs,
    heartbeatTimeout: heartbeatTimeoutMs,
    // Unless this is named, a cancelled workflow ends while its nodes still run and hold their locks.
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    // Otherwise the worker that runs this workflow would take the partitions itself.
    allowEagerDispatch: false,
    // The other banks wait for this one only briefly, so the pauses between attempts stay short.
    retry: { initialInterval: '1s', maximumInterval: '10s' },
  } as const;
  const failures: string[] = [];
  let next = 0;
  // A partition needs a quorum of banks at the same time. Each bank takes the partitions in ascending order,
  // because banks that chose freely could wait for each other in different partitions forever.
  const runInOrder = async (): Promise<void> => {
    while (next < count) {
      const partition = next++;
      try {
        // The id tells `progress.ts`, and a person in Temporal's pages, which partition this is.
        const { runPartition } = proxyActivities<Activities>({
          ...options,
          activityId: `partition-${partition}`,
        });
        await runPartition(partition, { epoch, cut });
      } catch (error) {
        if (isCancellation(error) || !(error instanceof ActivityFailure)) throw error;
        // The remaining partitions still run, because the other banks may need this one for their quorum.
        failures.push(`partition ${partition}: ${rootCause(error).message}`);
      }
    }
  };
  // The first partition that is cancelled must not end the workflow before the others have closed.
  const lanes = await Promise.allSettled(Array.from({ length: Math.min(parallel, count) }, runInOrder));
  for (const lane of lanes) if (lane.status === 'rejected') throw lane.reason;
  if (failures.length > 0) throw ApplicationFailure.nonRetryable(failures.join('; '));

  // No other bank waits for this step, so a lasting failure ends the workflow, which reports it.
  const retry = { ...options.retry, maximumAttempts: COMBINE_ATTEMPTS };
  return proxyActivities<Activities>({ ...options, retry }).combineSeals({ epoch, cut });
}

const rootCause = (error: Error): Error => (error.cause instanceof Error ? rootCause(error.cause) : error);

/** A request to make `next` the current token, from a folder that contains the tokens `held`. */
export interface TokenSwap {
  readonly held: readonly string[];
  readonly next: string;
}

/** The answer to a {@link TokenSwap}. `previous` is null for the first one. */
export interface SwapResult {
  readonly isAccepted: boolean;
  readonly previous: string | null;
}

/**
 * Holds the current token of one partition's folder, for `copy-guard.ts`. It never ends, so it never expires.
 */
export async function concordatFolder(initial: string | null): Promise<void> {
  let current = initial;
  setHandler(defineUpdate<SwapResult, [TokenSwap]>('swap'), ({ held, next }) => {
    const previous = current;
    const isAccepted = previous === null || held.includes(previous);
    if (isAccepted) current = next;
    return { isAccepted, previous };
  });
  await condition(() => workflowInfo().continueAsNewSuggested && allHandlersFinished());
  await continueAsNew<typeof concordatFolder>(current);
}
