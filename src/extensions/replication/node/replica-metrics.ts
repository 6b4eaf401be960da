/** The Prometheus metrics of the replicated log. */

import type { MetricValue, Scrape } from '../../../node/operator/panel.js';
import type { ReplicaStatus } from '../core/log/replica.js';
import { lagOf, type ReplicationMetrics } from '../core/monitor/metrics.js';

const PREFIX = 'concordat_replication_';

/** The measurements of a replica since its host was opened. */
export interface ReplicaMeasurements {
  readonly counts: ReplicationMetrics;
  readonly status: ReplicaStatus & { readonly intact: boolean };
  /** The health score, 0 to 100. */
  readonly health: number;
  /** The size of the store and the log, if it is known. */
  readonly storageBytes: number | undefined;
  readonly signatures: number;
  readonly verifications: number;
}

/** Adds the metrics of a replica to a scrape. */
export function measureReplica(
  scrape: Pick<Scrape, 'single' | 'labelled'>,
  { counts, status, health, storageBytes, signatures, verifications }: ReplicaMeasurements,
): void {
  const single = (name: string, help: string, value: MetricValue | undefined): void =>
    scrape.single(PREFIX + name, help, value);
  const labelled: Scrape['labelled'] = (name, ...rest) => scrape.labelled(PREFIX + name, ...rest);
  labelled('phase_seconds_total', 'Time that entries spent in each phase.', 'phase', counts.phaseSeconds);
  labelled('phase_entries_total', 'Entries that have left each phase.', 'phase', counts.phaseEntries);
  labelled('operations_total', 'Ordered operations. An expired batch is one.', 'outcome', counts.outcomes);
  labelled('denied_total', 'Denied requests and operations, by missing permission.', 'demand', counts.denied);
  labelled('suspicions_total', 'Misbehavior of replicas that cannot be proven.', 'reason', counts.suspected);
  labelled('faults_total', 'Proven faults of replicas.', 'fault', counts.faults);
  labelled('refused_total', 'Refused messages and requests.', 'code', counts.refused);
  single('view_changes_total', 'Views or terms that began after the first.', counts.viewChanges);
  single('view', 'The current view or term.', status.view);
  single('leader', 'Whether this replica leads.', status.role === 'leader');
  single('committed_index', 'Index of the last committed entry.', status.committed);
  single('applied_index', 'Index of the last executed entry.', status.applied);
  single('stable_index', 'Index of the last stable checkpoint.', status.stable);
  single('lag_entries', 'Entries that the peers have committed and this replica has not.', lagOf(status));
  single('leader_slowness_ratio', 'Shortfall of the leader; at 1 it is replaced.', status.leaderSlowness);
  single('pending_checkpoints', 'Checkpoints that are not stable yet.', counts.pendingCheckpoints);
  single('pending_batches', 'Batches that wait to be executed.', status.pending.batches);
  single('pending_entries', 'Entries that are committed but not executed.', status.pending.entries);
  single('state_parts_checked_total', 'Stored state nodes found intact.', status.inspected.nodes);
  single('audit_records_checked_total', 'Stored audit records found intact.', status.inspected.records);
  single('uncommitted_entries', 'Entries not committed yet.', Math.max(0, status.last - status.committed));
  single('store_intact', '0 once the state or the audit log was found corrupt.', status.intact);
  single('health_percent', 'The lowest health factor of this replica.', health);
  single('storage_bytes', 'Size of the store and the log.', storageBytes);
  single('signatures_total', 'Signatures made.', signatures);
  single('verifications_total', 'Signatures verified.', verifications);
}
