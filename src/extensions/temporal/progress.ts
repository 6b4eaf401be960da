/**
 * The state of each partition of a running epoch. A worker derives it from its node's log, and sends it in
 * Temporal's heartbeats. It therefore has only fixed words and codes, and never a record, a key or the name
 * of a file.
 */

import { earlierCutReason } from '../../node/records/read-failure.js';
import type { LogLine } from './job-process.js';

/**
 * The state of one partition.
 *
 * @category Temporal
 * @experimental
 */
export interface PartitionProgress {
  /**
   * A `queued` partition awaits its turn or a worker, and a `waiting` one awaits the other banks. A `failing`
   * one is tried again until its time limit.
   */
  readonly state: 'queued' | 'starting' | 'reading' | 'waiting' | 'running' | 'sealed' | 'failing';
  /**
   * The reason why the partition is `failing`, in fixed words and a code. The worker's log has the details.
   */
  readonly reason?: string;
}

/** The state that each event of a node's log begins. */
const STATE_BY_EVENT = new Map<string, PartitionProgress['state']>([
  ['in service', 'reading'],
  ['waiting', 'waiting'],
  ['epoch begun', 'running'],
]);

/** The errors that do not keep a node from sealing its epoch. */
const HARMLESS_ERRORS = new Set(['evidence', 'OPRF answer wrong', 'old share not erased']);

/** Returns whether a line of a node's log reports something that keeps the node from sealing its epoch. */
const isFailure = ({ level, event }: LogLine): boolean =>
  level === 'error' ? !HARMLESS_ERRORS.has(event) : event === 'rejected by peers';

/** Returns the state of a partition after a line of its node's log. */
export function progressAfter(before: PartitionProgress, line: LogLine): PartitionProgress {
  const { event, fields } = line;
  // Without a shortfall, the node has the tokens, and asks again by itself.
  if (event === 'OPRF outputs missing' && Number(fields.shortfall) > 0) {
    return { state: 'failing', reason: 'it has too few OPRF tokens; the log of the worker names the top-up' };
  }
  if (!isFailure(line)) {
    const state = STATE_BY_EVENT.get(event);
    return state ? { state } : before;
  }

  if (fields.earlierCut) return { state: 'failing', reason: earlierCutReason(String(fields.earlierCut)) };

  // These three fields have fixed values, whereas `reason` may name a file.
  const { fact = event, code, cause } = fields;
  const kind = code ?? cause;
  return { state: 'failing', reason: kind ? `${fact} (${kind})` : `${fact}` };
}

/** The parts of Temporal's description of an activity that has not ended. */
export interface PendingActivity {
  readonly activityId?: string | null;
  readonly state?: number | null;
  readonly lastFailure?: {
    readonly message?: string | null;
    readonly timeoutFailureInfo?: object | null;
  } | null;
  readonly heartbeatDetails?: { readonly payloads?: readonly { data?: Uint8Array | null }[] | null } | null;
}

/**
 * Temporal's `PENDING_ACTIVITY_STATE_SCHEDULED`: the activity waits for a worker, or for its next attempt.
 */
const SCHEDULED = 1;

/**
 * Returns the state of every partition, by index.
 * @param pending the activities of the epoch's workflow that have not ended
 * @param hasResult whether the bank has the epoch's result, for each partition
 */
export function progressOf(
  pending: readonly PendingActivity[],
  hasResult: readonly boolean[],
): PartitionProgress[] {
  const activityById = new Map(pending.map((activity) => [activity.activityId, activity]));
  const activities = hasResult.map((_, partition) => activityById.get(`partition-${partition}`));
  const lastPending = activities.findLastIndex(Boolean);

  return activities.map((activity, partition) => {
    if (activity) return progressOfActivity(activity, hasResult[partition]!);
    if (hasResult[partition]) return { state: 'sealed' };
    // The workflow starts the partitions in ascending order, so this one has ended without a result.
    if (partition < lastPending) return { state: 'failing', reason: 'the workflow has given it up' };
    return { state: 'queued' };
  });
}

function progressOfActivity(
  { state, lastFailure, heartbeatDetails }: PendingActivity,
  hasResult: boolean,
): PartitionProgress {
  const isRunning = state !== SCHEDULED;
  const data = heartbeatDetails?.payloads?.[0]?.data;
  if (isRunning && data) {
    const reported: PartitionProgress = JSON.parse(Buffer.from(data).toString());
    // A node that has its result goes on serving slower banks for a while.
    if (reported.state !== 'starting') return hasResult ? { state: 'sealed' } : reported;
  }

  if (lastFailure?.timeoutFailureInfo) {
    return { state: 'failing', reason: 'its worker has stopped answering' };
  }
  if (lastFailure?.message) return { state: 'failing', reason: lastFailure.message };
  return { state: isRunning ? 'starting' : 'queued' };
}
