import { MAX_UNEXECUTED, type ReplicaStatus } from '../log/replica.js';
import type { ReplicationMetrics } from './metrics.js';

/** What a replica's health is judged by. */
export type HealthFactor = 'leader' | 'state' | 'execution' | 'checkpoints' | 'faults';

/** How well a replica is. */
export interface Health {
  /** 0 to 100: that of the lowest factor, since none makes up for another. */
  readonly score: number;
  /** The lowest factor; the first of several. */
  readonly lowest: HealthFactor;
  /** Each from 0 to 100. */
  readonly factors: Readonly<Record<HealthFactor, number>>;
}

/** Checkpoints that may wait to be stable without anything being wrong. */
const USUAL_CHECKPOINTS = 2;
/** So many more, and no engine goes on. */
const WORST_CHECKPOINTS = 10;

/**
 * Judges a replica by where it stands.
 *
 * - `leader`: 0 while it knows none: nothing is ordered through it;
 * - `state`: 0 while it gets its state from others, and when it has stopped;
 * - `execution`: falls with the entries that wait for its store;
 * - `checkpoints`: falls with those that do not become stable, as when replicas have different states;
 * - `faults`: 50 once another replica was proven faulty: one more may be too many.
 */
export function healthOf(
  status: ReplicaStatus,
  metrics: Pick<ReplicationMetrics, 'pendingCheckpoints' | 'proven'>,
  isStopped = false,
): Health {
  const share = (value: number, worst: number): number =>
    Math.round(100 * Math.max(0, 1 - Math.max(0, value) / worst));
  const factors: Record<HealthFactor, number> = {
    leader: status.leader === null ? 0 : 100,
    state: status.fetching === null && !isStopped ? 100 : 0,
    execution: share(status.pending.entries, MAX_UNEXECUTED),
    checkpoints: share(metrics.pendingCheckpoints - USUAL_CHECKPOINTS, WORST_CHECKPOINTS),
    faults: metrics.proven > 0 ? 50 : 100,
  };
  const names = Object.keys(factors) as HealthFactor[];
  const lowest = names.reduce((low, name) => (factors[name] < factors[low] ? name : low));
  return { score: factors[lowest], lowest, factors };
}
