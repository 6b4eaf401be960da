/** The Prometheus metrics of epochs, of the feed and of the OPRF. */

import { groupBy } from '../../../data/maps.js';
import type { OprfUsage } from '../../../protocol/bank/oprf/server.js';
import type { Evidence } from '../../../protocol/model/evidence/format.js';
import { METERED_EPOCHS, type PeerDemand } from '../../../protocol/wire/response-meter.js';
import { type Monitor, type NodeStatus, PHASES } from '../../operator/monitor.js';
import type { PastEpoch } from '../../operator/page-results.js';
import { type Scrape, unixSeconds } from '../../operator/panel.js';
import type { FeedStatus } from '../../records/feed.js';
import type { Collapse } from '../../records/row-watch.js';
import type { OprfStatusTracker } from '../oprf-status.js';

/** The state of the reconciliation job that the page and the metrics show. */
export interface EpochDetails {
  /** The OPRF status under the private profile. */
  readonly oprf?: ReturnType<OprfStatusTracker['detailsOf']> | null;
  /** The state of the feed, if the bank has one. */
  readonly feed?: FeedStatus | null;
  /** The latest collapse of the export, if there was one. */
  readonly collapse?: Collapse | null;
  /** The evidence of faults in the bank's write-ahead log. */
  readonly evidence?: readonly Evidence[];
  /** The demand of each peer, since the node started or its manifest changed. */
  readonly demands?: readonly (PeerDemand & { readonly peer: string })[];
  /** The scheduled times that got no epoch of their own, since the node started or its manifest changed. */
  readonly missedTimes?: number;
  /**
   * Returns the first scheduled time that a result written at this time does not cover, or null without a
   * schedule.
   */
  readonly dueAfter?: (written: Date | undefined) => Date | null;
  /** The epoch that is due but has not begun here, with what holds it up. Null if there is none. */
  readonly wait?: {
    readonly epoch: number;
    readonly causes: readonly string[];
    readonly isAsked: boolean;
  } | null;
  /** The cause of the present halt, if there is one. */
  readonly haltCause?: string | undefined;
}

/** The state of a node, with that of its reconciliation job. */
export type EpochStatus = NodeStatus & EpochDetails;

function measureDemands({ labelled }: Scrape, { demands = [] }: EpochStatus): void {
  const byPeer = (name: string, help: string, member: keyof PeerDemand): void => {
    const values = demands.map((demand) => [demand.peer, demand[member]] as const);
    labelled(name, help, 'peer', values);
  };
  byPeer('concordat_peer_served_bytes_total', 'Message bytes served to the peer on request.', 'bytes');
  byPeer(
    'concordat_peer_allowance_exceeded_epochs',
    `Epochs among the last ${METERED_EPOCHS} in which the peer asked for more than an allowance.`,
    'exceededEpochs',
  );
}

function measureCollapse({ single }: Scrape, { collapse }: EpochStatus): void {
  if (!collapse) return;
  const { at, previous, rows } = collapse;
  const help = 'Time at which the export last lost more than half of its rows.';
  single('concordat_export_collapse_timestamp_seconds', help, at / 1000, { previous, rows });
}

function measureFeed({ single }: Scrape, { feed }: EpochStatus): void {
  if (!feed) return;
  const watermark = feed.watermark === null ? undefined : feed.watermark / 1000;
  single('concordat_feed_healthy', '1 unless the feed is late, has failed or has drifted.', !feed.problem);
  single(
    'concordat_feed_watermark_timestamp_seconds',
    'Time up to which all changes have arrived.',
    watermark,
  );
  single('concordat_feed_pending_changes', 'Changes that wait for an epoch.', feed.pending);
  single('concordat_feed_drifts_total', 'Checks in which the feed differed from its source.', feed.drifts);
}

function measureOprf(
  { single, labelled }: Scrape,
  { manifest: { oprf: terms, banks }, oprf }: EpochStatus,
): void {
  if (!terms || !oprf) return;
  const { status, progress, wait } = oprf;
  const byClient = (name: string, help: string, member: Exclude<keyof OprfUsage, 'bank'>): void => {
    const values = status.usage.map((usage) => [usage.bank, usage[member]] as const);
    labelled(name, help, 'client', values);
  };
  const pending = progress ? progress.total - progress.done : 0;
  single('concordat_oprf_key_version', 'Version of the OPRF key.', terms.version);
  const allowances = banks.map(({ id }, i) => [id, terms.allowances[i]!] as const);
  labelled('concordat_oprf_allowance', 'The most that a budget gains in a day.', 'client', allowances);
  byClient('concordat_oprf_evaluations_left', 'Evaluations available now.', 'left');
  byClient('concordat_oprf_evaluations_total', 'Evaluations granted under this key.', 'total');
  byClient('concordat_oprf_repeated_requests_total', 'Repeated requests, which are free.', 'repeated');
  byClient('concordat_oprf_refused_requests_total', 'Refused requests.', 'refused');
  single('concordat_oprf_share_held', '1 if the node has its key share.', status.usage.length > 0);
  single('concordat_oprf_outputs_cached', 'OPRF outputs that this bank has on disk.', status.cached);
  single('concordat_oprf_outputs_pending', 'OPRF outputs that this bank is requesting.', pending);
  single('concordat_oprf_waiting', '1 while this bank sits out because its budget is spent.', wait !== null);
}

/**
 * Adds the metrics of the reconciliation job to a scrape.
 * @param last the newest epoch on disk, so that an alert on its age survives a restart
 */
export function measureEpochs(
  metrics: Scrape,
  monitor: Monitor,
  status: EpochStatus,
  last: PastEpoch | null,
): void {
  const { single, labelled } = metrics;
  const { epoch, haltCause, evidence = [] } = status;
  const { bank, totals, progress } = monitor;
  const phases = PHASES.map((phase) => [phase, phase === progress?.phase] as const);
  const seals = Object.entries({ held: totals.sealed, missed: totals.missed });
  const { unresolved, ...classes } = last?.totals ?? {};
  const faulty = new Set(evidence.map(({ accused }) => accused));
  single('concordat_epoch', 'The current epoch, or the next.', epoch);
  labelled('concordat_epoch_phase', '1 for the phase of the latest epoch.', 'phase', phases);
  labelled('concordat_epochs_sealed_total', 'Seals, by whether this bank has the rows.', 'rows', seals);
  single('concordat_schedule_missed_total', 'Scheduled times that got no epoch.', status.missedTimes);
  labelled('concordat_epoch_halted', '1 during a halt.', 'cause', haltCause ? [[haltCause, 1]] : []);
  single('concordat_function_failures_total', 'Failures of the reconcile function.', monitor.failedCalls);
  metrics.addEpochDurations();
  single('concordat_view_changes_total', 'Views entered after the first of an epoch.', totals.viewChanges);
  single('concordat_last_seal_timestamp_seconds', 'Time of the newest result.', unixSeconds(last?.at));
  const dueAt = unixSeconds(status.dueAfter?.(last?.at));
  single('concordat_result_due_timestamp_seconds', 'First scheduled time after the newest result.', dueAt);
  labelled('concordat_last_seal_keys', 'Keys in the newest result.', 'class', Object.entries(classes));
  single('concordat_last_seal_unresolved_keys', 'Unresolved keys in the newest result.', unresolved);
  single('concordat_last_seal_included', '1 if this bank was an input.', last?.inputs.includes(bank));
  labelled(
    'concordat_last_seal_not_compared',
    '1 if the newest result did not compare some records of the bank.',
    ['bank', 'cause'],
    // A bank can have one cause for several fields, and a series must appear only once.
    [...groupBy(last?.notCompared ?? [], (each) => `${each.cause} ${each.bank}`).values()].map(([first]) => [
      [first!.bank, first!.cause],
      1,
    ]),
  );
  const unreadableRows = last?.unreadableRows.length;
  single(
    'concordat_last_seal_unreadable_rows',
    'Rows that this bank could not read for the newest result.',
    unreadableRows,
  );
  single('concordat_disclosed_records_total', 'Raw records that left this bank.', totals.disclosed);
  single('concordat_proven_faulty_banks', 'Banks against which the node has evidence.', faulty.size);
  measureDemands(metrics, status);
  measureCollapse(metrics, status);
  measureFeed(metrics, status);
  measureOprf(metrics, status);
}
