/** Monitoring of a replica: counters derived from its outputs, and a health score. */

import { MAX_UNEXECUTED, type ReplicaOutput, type ReplicaStatus } from '../log/replica.js';
import type { BatchResult } from '../operations/task.js';

/**
 * The most entries whose phase is timed at once. The bound is needed because an engine may abandon entries.
 */
const MAX_ENTRIES = 10_000;
/** The phases of the operations log, which follow those of the engine. */
const ORDERED = 'ordered';
const EXECUTED = 'executed';
const DENIED = 'denied-';

/** A counter for each value of one label. */
class Counts extends Map<string, number> {
  add(value: string, by = 1): void {
    this.set(value, (this.get(value) ?? 0) + by);
  }
}

/**
 * Counts a replica's outputs and measures the latency of its phases. It has no clock: the host passes the
 * time with each observation. Unprovable faults are counted under the reason that the engine gives.
 */
export class ReplicationMetrics {
  /** The number of entries that have left each phase, and the seconds that they spent in it. */
  readonly phaseEntries = new Counts();
  readonly phaseSeconds = new Counts();
  readonly outcomes = new Counts();
  readonly denied = new Counts();
  readonly suspected = new Counts();
  readonly faults = new Counts();
  readonly refused = new Counts();
  viewChanges = 0;
  /** The latest phase of each entry, and when it began. */
  readonly #entries = new Map<number, { readonly phase: string; readonly at: number }>();
  /** The indexes of the checkpoints that are not stable yet. */
  readonly #checkpoints = new Set<number>();
  #view: number | null = null;

  /**
   * Records the outputs of one step of the replica.
   * @param now a monotonic time in milliseconds
   */
  observe(now: number, output: readonly ReplicaOutput[]): void {
    for (const event of output) this.#observe(now, event);
  }

  /** The number of checkpoints that are not stable yet. */
  get pendingCheckpoints(): number {
    return this.#checkpoints.size;
  }

  /** The number of proven faults of other replicas. */
  get proven(): number {
    return [...this.faults.values()].reduce((sum, count) => sum + count, 0);
  }

  #observe(now: number, event: ReplicaOutput): void {
    switch (event.type) {
      case 'phase':
        this.#enterPhase(event.index, event.phase, now);
        return;
      case 'task':
        if (event.task.type === 'execute') this.#enterPhase(event.task.index, ORDERED, now);
        return;
      case 'executed':
        this.#enterPhase(event.index, EXECUTED, now);
        this.#entries.delete(event.index);
        for (const result of event.results) this.#count(result);
        if (event.checkpoint) this.#checkpoints.add(event.index);
        return;
      case 'stable':
        for (const index of this.#checkpoints) {
          if (index <= event.checkpoint.index) this.#checkpoints.delete(index);
        }
        return;
      case 'leader':
        if (this.#view !== null && event.view !== this.#view) this.viewChanges++;
        this.#view = event.view;
        return;
      case 'suspected':
        this.suspected.add(event.reason);
        return;
      case 'proven':
        this.faults.add(event.fault);
        return;
      case 'refused':
      case 'refused-submission':
        this.refused.add(event.code);
        // Most unauthorized operations are refused before they are ordered, so they are counted here too.
        if (event.type === 'refused-submission' && event.code.startsWith(DENIED)) {
          this.denied.add(event.code.slice(DENIED.length));
        }
        return;
      case 'restored':
    }
  }

  #enterPhase(index: number, phase: string, now: number): void {
    const before = this.#entries.get(index);
    if (before) {
      this.phaseEntries.add(before.phase);
      this.phaseSeconds.add(before.phase, (now - before.at) / 1000);
    }
    this.#entries.set(index, { phase, at: now });
    if (this.#entries.size > MAX_ENTRIES) this.#entries.delete(this.#entries.keys().next().value!);
  }

  #count({ status, outcomes }: BatchResult): void {
    if (status !== 'executed') {
      this.outcomes.add(status, outcomes?.length ?? 1);
      return;
    }
    for (const outcome of outcomes!) {
      this.outcomes.add(outcome.type);
      if (outcome.type === 'denied') this.denied.add(outcome.code);
    }
  }
}

/** An aspect of a replica's health. */
export type HealthFactor =
  | 'leader'
  | 'state'
  | 'voting'
  | 'peers'
  | 'progress'
  | 'throughput'
  | 'lag'
  | 'execution'
  | 'checkpoints'
  | 'faults';

/** A replica's health score and its factors. */
export interface Health {
  /** The lowest factor's score, 0 to 100. No factor compensates for another. */
  readonly score: number;
  /** The lowest factor, or the first of several that tie. */
  readonly lowest: HealthFactor;
  /** The score of each factor, 0 to 100. */
  readonly factors: Readonly<Record<HealthFactor, number>>;
}

/** The lag in entries at which the score reaches 0. */
const WORST_LAG = 100;
/** A wait of this many timeouts of the engine is normal: 1 s by default. */
const USUAL_WAIT = 0.2;

/**
 * Scores a replica's health from its status.
 *
 * - `leader` is 0 while no leader is known.
 * - `state` is 0 during a state transfer and after the replica has stopped.
 * - `voting` is 0 while the replica abstains after the loss of its log.
 * - `peers` falls to 0 while no other replica is heard from, between one and two timeouts of the engine.
 * - `progress` falls to 0 within one timeout while batches are pending and the log does not serve them.
 * - `throughput` falls as the leader stays below the minimum throughput, to 20 when it is to be replaced.
 * - `lag` falls with the number of entries that the peers have committed and this replica has not.
 * - `execution` falls with the number of entries that wait for the store.
 * - `checkpoints` falls to 0 within two timeouts while no quorum confirms this replica's checkpoints.
 * - `faults` is 50 once a replica has been proven faulty, since one more may be too many.
 */
export function healthOf(
  status: ReplicaStatus,
  metrics: Pick<ReplicationMetrics, 'proven'>,
  isStopped = false,
): Health {
  const { waits } = status;
  const factors: Record<HealthFactor, number> = {
    leader: status.leader === null ? 0 : 100,
    state: status.fetching === null && !isStopped ? 100 : 0,
    voting: status.abstains ? 0 : 100,
    peers: scoreOf(waits.peers, 1, 2),
    progress: scoreOf(waits.progress, USUAL_WAIT, 1),
    throughput: Math.round(100 - 80 * status.leaderSlowness),
    lag: scoreOf(lagOf(status), 0, WORST_LAG),
    execution: scoreOf(status.pending.entries, 0, MAX_UNEXECUTED),
    checkpoints: scoreOf(waits.checkpoint, 2 * USUAL_WAIT, 2),
    faults: metrics.proven > 0 ? 50 : 100,
  };
  const names = Object.keys(factors) as HealthFactor[];
  const lowest = names.reduce((low, name) => (factors[name] < factors[low] ? name : low));
  return { score: factors[lowest], lowest, factors };
}

/** Returns the number of entries that the peers have committed and this replica has not. */
export const lagOf = ({ reported, committed }: ReplicaStatus): number => Math.max(0, reported - committed);

/** Returns 100 for a value up to `usual`, 0 for one from `worst` on, and interpolates in between. */
const scoreOf = (value: number, usual: number, worst: number): number =>
  Math.round(100 * Math.min(1, Math.max(0, (worst - value) / (worst - usual))));
