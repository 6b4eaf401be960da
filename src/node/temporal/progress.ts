/** What each partition of a running epoch is doing. It travels in Temporal's heartbeats, so it has only fixed words and codes. */

import type { LogLine } from './job-process.js';

/**
 * The state of one partition.
 *
 * @category Temporal
 * @experimental
 */
export interface PartitionProgress {
  /** A `queued` partition awaits its turn or a worker, and a `waiting` one the other banks. */
  readonly state: 'queued' | 'starting' | 'reading' | 'waiting' | 'running' | 'sealed' | 'failing';
  /** Why it is `failing`. The worker's log says more. */
  readonly reason?: string;
}

const STATES = new Map<string, PartitionProgress['state']>([
  ['in service', 'reading'],
  ['waiting', 'waiting'],
  ['epoch begun', 'running'],
]);

/** Returns the state that a line of a node's log shows, if it shows one. */
export function stageAfter({ level, event, fields }: LogLine): PartitionProgress | undefined {
  const state = STATES.get(event);
  if (level !== 'error') return state && { state };
  // This reason begins with the fixed words of `describeReadFailure`, unless it counts the bank's rows.
  const isFixed = event === 'records unreadable' && fields.code !== 'RECORDS_TOO_FEW';
  const words = isFixed ? String(fields.reason).split('. ')[0] : event;
  return { state: 'failing', reason: fields.code ? `${words} (${fields.code})` : `${words}` };
}

/** The parts of Temporal's description of an activity that has not ended. */
export interface PendingActivity {
  readonly activityId?: string | null;
  readonly state?: number | null;
  readonly lastFailure?: { readonly message?: string | null } | null;
  readonly heartbeatDetails?: { readonly payloads?: readonly { data?: Uint8Array | null }[] | null } | null;
}

/** Temporal's `PENDING_ACTIVITY_STATE_SCHEDULED`. */
const SCHEDULED = 1;

/** Returns the state of a partition that is not sealed. */
export function progressOf(partition: number, pending: readonly PendingActivity[]): PartitionProgress {
  const own = pending.find(({ activityId }) => activityId === `partition-${partition}`);
  const data = own?.heartbeatDetails?.payloads?.[0]?.data;
  const isRunning = own !== undefined && own.state !== SCHEDULED;
  const stage: PartitionProgress = data ? JSON.parse(Buffer.from(data).toString()) : { state: 'starting' };
  if (isRunning && stage.state !== 'starting') return stage;
  const reason = own?.lastFailure?.message;
  return reason ? { state: 'failing', reason } : { state: isRunning ? 'starting' : 'queued' };
}
