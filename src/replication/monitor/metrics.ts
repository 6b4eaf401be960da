/** Monitoring of a replica: Prometheus metrics derived from its outputs, and a health score. */

import type { ReplicaOutput, ReplicaStatus } from '../log/replica.js';
import type { BatchResult } from '../operations/task.js';
import { Histogram, type Sample } from './histogram.js';
import { type Metric, prometheusText } from './prometheus.js';

/** Measurements that only the host can take. A metric is omitted if its value is not given. */
export interface HostMeasurements {
  /** The size of the store and the log in bytes. */
  readonly storageBytes?: number;
  /** The number of signatures made since the start. See `countedAuthenticator`. */
  readonly signatures?: number;
  /** The number of signatures verified since the start. */
  readonly verifications?: number;
  /** False once the state or the audit log was found corrupt. */
  readonly intact?: boolean;
  /** The health score, 0 to 100. */
  readonly health?: number;
}

/**
 * The most entries whose phase is timed at once. The bound is needed because an engine may abandon entries.
 */
const MAX_ENTRIES = 10_000;
/** The phases of the operations log, which follow those of the engine. */
const ORDERED = 'ordered';
const EXECUTED = 'executed';
const DENIED = 'denied-';
const PREFIX = 'concordat_replication';

/** A counter for each value of one label. */
class Counts extends Map<string, number> {
  add(value: string, by = 1): void {
    this.set(value, (this.get(value) ?? 0) + by);
  }

  samples(name: string, label: string): Sample[] {
    return [...this].map(([value, count]) => ({ name, labels: { [label]: value }, value: count }));
  }
}

/**
 * Counts a replica's outputs and measures the latency of its phases. It has no clock: the host passes the
 * time with each observation. Unprovable faults are counted under the reason that the engine gives.
 */
export class ReplicationMetrics {
  readonly #phases = new Map<string, Histogram>();
  /** The latest phase of each entry, and when it began. */
  readonly #entries = new Map<number, { readonly phase: string; readonly at: number }>();
  readonly #outcomes = new Counts();
  readonly #denied = new Counts();
  readonly #suspected = new Counts();
  readonly #proven = new Counts();
  readonly #refused = new Counts();
  /** The indexes of the checkpoints that are not stable yet. */
  readonly #checkpoints = new Set<number>();
  #views = 0;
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
    return [...this.#proven.values()].reduce((sum, count) => sum + count, 0);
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
        for (const fate of event.results) this.#count(fate);
        if (event.checkpoint) this.#checkpoints.add(event.index);
        return;
      case 'stable':
        for (const index of this.#checkpoints)
          if (index <= event.checkpoint.index) this.#checkpoints.delete(index);
        return;
      case 'leader':
        if (this.#view !== null && event.view !== this.#view) this.#views++;
        this.#view = event.view;
        return;
      case 'suspected':
        this.#suspected.add(event.reason);
        return;
      case 'proven':
        this.#proven.add(event.fault);
        return;
      case 'refused':
      case 'refused-request':
        this.#refused.add(event.code);
        // Most unauthorized operations are refused before they are ordered, so they are counted here too.
        if (event.type === 'refused-request' && event.code.startsWith(DENIED))
          this.#denied.add(event.code.slice(DENIED.length));
        return;
      case 'reply':
      case 'restored':
    }
  }

  #enterPhase(index: number, phase: string, now: number): void {
    const before = this.#entries.get(index);
    if (before) {
      const histogram = this.#phases.get(before.phase) ?? new Histogram();
      this.#phases.set(before.phase, histogram);
      histogram.add((now - before.at) / 1000);
    }
    this.#entries.set(index, { phase, at: now });
    if (this.#entries.size > MAX_ENTRIES) this.#entries.delete(this.#entries.keys().next().value!);
  }

  #count({ status: fate, outcomes }: BatchResult): void {
    if (fate !== 'executed') {
      this.#outcomes.add(fate, outcomes?.length ?? 1);
      return;
    }
    for (const outcome of outcomes!) {
      this.#outcomes.add(outcome.type);
      if (outcome.type === 'denied') this.#denied.add(outcome.code);
    }
  }

  /** Renders all metrics in the Prometheus text format. */
  text(status: ReplicaStatus, host: HostMeasurements = {}): string {
    const counter = (name: string, help: string, label: string, counts: Counts): Metric => ({
      name: `${PREFIX}_${name}`,
      type: 'counter',
      help,
      samples: counts.samples(`${PREFIX}_${name}`, label),
    });
    const one = (
      type: 'counter' | 'gauge',
      name: string,
      help: string,
      value: number | undefined,
    ): Metric[] => {
      const full = `${PREFIX}_${name}`;
      return value === undefined
        ? []
        : [{ name: full, type, help, samples: [{ name: full, labels: {}, value }] }];
    };
    const phases = `${PREFIX}_phase_seconds`;
    return prometheusText([
      {
        name: phases,
        type: 'histogram',
        help: 'How long entries stay in each phase.',
        samples: [...this.#phases].flatMap(([phase, histogram]) => [...histogram.samples(phases, { phase })]),
      },
      counter(
        'operations_total',
        'Operations that were taken from the order, by what became of them; of those that have expired, batches.',
        'outcome',
        this.#outcomes,
      ),
      counter(
        'denied_total',
        'Requests and ordered operations that their bank has no role for: access and kind, or classification and compliance.',
        'demand',
        this.#denied,
      ),
      counter(
        'suspicions_total',
        'What no honest replica does, and nobody can prove.',
        'reason',
        this.#suspected,
      ),
      counter('faults_total', 'Faults of replicas that were proven.', 'fault', this.#proven),
      counter('refused_total', 'Messages and requests that were refused.', 'code', this.#refused),
      ...one('counter', 'view_changes_total', 'Views or terms that began after the first.', this.#views),
      ...one('gauge', 'view', 'The view or term.', status.view),
      ...one('gauge', 'leader', 'Whether this replica leads.', status.role === 'leader' ? 1 : 0),
      ...one('gauge', 'committed_index', 'Index of the last committed entry.', status.committed),
      ...one('gauge', 'applied_index', 'Index of the last executed entry.', status.applied),
      ...one('gauge', 'stable_index', 'Index of the last stable checkpoint.', status.stable),
      ...one('gauge', 'pending_checkpoints', 'Checkpoints that are not stable yet.', this.pendingCheckpoints),
      ...one('gauge', 'pending_batches', 'Batches that wait to be executed.', status.pending.batches),
      ...one(
        'gauge',
        'pending_entries',
        'Entries that are committed and not executed.',
        status.pending.entries,
      ),
      ...one(
        'counter',
        'state_parts_checked_total',
        'Parts of the stored state found as they were written.',
        status.inspected.nodes,
      ),
      ...one(
        'counter',
        'audit_records_checked_total',
        'Records of the audit log found in their places.',
        status.inspected.records,
      ),
      ...one(
        'gauge',
        'uncommitted_entries',
        'Entries that are held and not committed.',
        Math.max(0, status.last - status.committed),
      ),
      ...one(
        'gauge',
        'store_intact',
        '0 once state or audit log were found altered.',
        host.intact === undefined ? undefined : Number(host.intact),
      ),
      ...one('gauge', 'health_percent', 'The lowest factor of its health.', host.health),
      ...one('gauge', 'storage_bytes', 'What store and log take.', host.storageBytes),
      ...one('counter', 'signatures_total', 'Signatures made.', host.signatures),
      ...one('counter', 'verifications_total', 'Signatures checked.', host.verifications),
    ]);
  }
}
