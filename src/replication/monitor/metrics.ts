import type { ReplicaOutput, ReplicaStatus } from '../log/replica.js';
import type { BatchResult } from '../operations/task.js';
import { Histogram, type Sample } from './histogram.js';
import { type Metric, prometheusText } from './prometheus.js';

/** What a host knows and a replica does not; each is left out where it is not given. */
export interface HostMeasurements {
  /** What the store and the log take, in bytes. */
  readonly storageBytes?: number;
  /** Signatures that were made since the start: see `countedAuthenticator`. */
  readonly signatures?: number;
  /** Signatures that were checked since the start. */
  readonly verifications?: number;
  /** False once state or audit log were found altered. */
  readonly intact?: boolean;
  /** The score of its health, 0 to 100. */
  readonly health?: number;
}

/** Entries whose times are kept, at most: an engine may never finish what it has begun. */
const MAX_ENTRIES = 10_000;
/** Phases of the log, after those of the engine. */
const [ORDERED, EXECUTED] = ['ordered', 'executed'];
const DENIED = 'denied-';
const PREFIX = 'concordat_replication';

/** A number for each value of a label. */
class Counts extends Map<string, number> {
  add(value: string, by = 1): void {
    this.set(value, (this.get(value) ?? 0) + by);
  }

  samples(name: string, label: string): Sample[] {
    return [...this].map(([value, count]) => ({ name, labels: { [label]: value }, value: count }));
  }
}

/**
 * Counts what a replica tells, and measures how long its phases take. It has no clock: the host gives the time with what it saw.
 * What nobody can know, such as who is at fault for a lost message, is counted under the reason that the engine gives.
 */
export class ReplicationMetrics {
  readonly #phases = new Map<string, Histogram>();
  /** When each entry came to its last phase, and which that was. */
  readonly #entries = new Map<number, { readonly phase: string; readonly at: number }>();
  readonly #outcomes = new Counts();
  readonly #denied = new Counts();
  readonly #suspected = new Counts();
  readonly #proven = new Counts();
  readonly #refused = new Counts();
  /** Checkpoints that are not stable yet, by index. */
  readonly #checkpoints = new Set<number>();
  #views = 0;
  #view: number | null = null;

  /**
   * Takes what a step of the replica put out.
   * @param now milliseconds of a clock that does not go back
   */
  observe(now: number, output: readonly ReplicaOutput[]): void {
    for (const event of output) this.#observe(now, event);
  }

  /** Checkpoints that were made and are not stable. */
  get pendingCheckpoints(): number {
    return this.#checkpoints.size;
  }

  /** Faults of other replicas that were proven. */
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
        // Most of what a bank has no role for never comes as far as the order.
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

  /** All that is known, in the text format of Prometheus. */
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
