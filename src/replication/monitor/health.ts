import { MAX_UNEXECUTED, type ReplicaStatus } from '../log/replica.js';
import type { ReplicationMetrics } from './metrics.js';

/** An aspect of a replica's health. See {@link healthOf}. */
export type HealthFactor = 'leader' | 'state' | 'execution' | 'checkpoints' | 'faults';

/** A replica's health score and its factors. */
export interface Health {
  /** The lowest factor's score, 0 to 100. No factor compensates for another. */
  readonly score: number;
  /** The lowest factor, or the first of several that tie. */
  readonly lowest: HealthFactor;
  /** The score of each factor, 0 to 100. */
  readonly factors: Readonly<Record<HealthFactor, number>>;
}

/** The number of unstable checkpoints that is normal. */
const USUAL_CHECKPOINTS = 2;
/** The number of further unstable checkpoints at which the score reaches 0. */
const WORST_CHECKPOINTS = 10;

/**
 * Scores a replica's health from its status.
 *
 * - `leader` is 0 while no leader is known.
 * - `state` is 0 during a state transfer and after the replica has stopped.
 * - `execution` falls with the number of entries that wait for the store.
 * - `checkpoints` falls with the number of unstable checkpoints, which grows when states diverge.
 * - `faults` is 50 once a replica has been proven faulty, since one more may be too many.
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
