/** The Prometheus metrics of a node. They name banks and count keys, but contain no records. */

import type { OprfUsage } from '../../protocol/oprf/server.js';
import { type Metric, prometheusText } from '../../replication/monitor/prometheus.js';
import { PERIOD_PHASES } from '../matching/periods-panel.js';
import { isMatching } from '../matching/terms.js';
import { type Monitor, type NodeStatus, PHASES } from './monitor.js';
import type { PastEpoch } from './result-reader.js';

type Value = number | boolean;

const typeOf = (name: string): Metric['type'] => (name.endsWith('_total') ? 'counter' : 'gauge');

/** Returns a metric with one sample, or with none if the value is undefined. */
function single(name: string, help: string, value: Value | undefined): Metric {
  const samples = value === undefined ? [] : [{ name, labels: {}, value: Number(value) }];
  return { name, help, type: typeOf(name), samples };
}

/** Returns a metric with one sample for each value of a label. */
function labelled(
  name: string,
  help: string,
  label: string,
  values: Iterable<readonly [string, Value]>,
): Metric {
  const samples = [...values].map(([text, value]) => ({
    name,
    labels: { [label]: text },
    value: Number(value),
  }));
  return { name, help, type: typeOf(name), samples };
}

function feedMetrics({ feed }: NodeStatus): Metric[] {
  if (!feed) return [];
  const watermark = feed.watermark === null ? undefined : feed.watermark / 1000;
  return [
    single('concordat_feed_healthy', '1 unless the feed is late, has failed or has drifted.', !feed.problem),
    single(
      'concordat_feed_watermark_timestamp_seconds',
      'Time up to which all changes have arrived.',
      watermark,
    ),
    single('concordat_feed_pending_changes', 'Changes that wait for an epoch.', feed.pending),
    single('concordat_feed_drifts_total', 'Checks in which the feed differed from its source.', feed.drifts),
  ];
}

function oprfMetrics({ manifest: { oprf: terms }, oprf }: NodeStatus): Metric[] {
  if (!terms || !oprf?.status) return [];
  const { status, progress, wait } = oprf;
  const byClient = (name: string, help: string, member: Exclude<keyof OprfUsage, 'bank'>): Metric => {
    const values = status.usage.map((usage) => [usage.bank, usage[member]] as const);
    return labelled(name, help, 'client', values);
  };
  const pending = progress ? progress.total - progress.done : 0;
  return [
    single('concordat_oprf_key_version', 'Version of the OPRF key.', terms.version),
    single('concordat_oprf_budget', 'Evaluations for each bank in a period.', terms.budget),
    single('concordat_oprf_period_seconds', 'Interval at which budgets are renewed.', terms.period),
    single('concordat_oprf_allowance', 'Extra evaluations for each bank, once per key.', terms.allowance),
    byClient('concordat_oprf_budget_used', "Evaluations granted from this period's budget.", 'used'),
    byClient('concordat_oprf_allowance_drawn', 'Evaluations granted from the allowance.', 'drawn'),
    byClient('concordat_oprf_evaluations_left', 'Evaluations still available in this period.', 'left'),
    byClient('concordat_oprf_evaluations_total', 'Evaluations granted under this key.', 'total'),
    byClient('concordat_oprf_repeated_requests_total', 'Repeated requests, which are free.', 'repeated'),
    byClient('concordat_oprf_refused_requests_total', 'Refused requests.', 'refused'),
    single('concordat_oprf_share_held', '1 if the node has its key share.', status.usage.length > 0),
    single('concordat_oprf_counts_lost', '1 if the usage counts of this key were lost.', status.countsLost),
    single('concordat_oprf_outputs_cached', 'OPRF outputs that this bank has on disk.', status.cached),
    single('concordat_oprf_outputs_pending', 'OPRF outputs that this bank is requesting.', pending),
    single(
      'concordat_oprf_waiting',
      '1 while this bank sits out because its budget is spent.',
      wait !== null,
    ),
    single(
      'concordat_oprf_complete_timestamp_seconds',
      'Time of the renewal that should cover the last missing output, or 0.',
      (wait?.completeAt ?? 0) / 1000,
    ),
  ];
}

const seconds = (date?: Date | null) => (date ? date.getTime() / 1000 : undefined);

function epochMetrics(
  monitor: Monitor,
  { epoch, oprf, evidence = [] }: NodeStatus,
  last: PastEpoch | null,
): Metric[] {
  const { bank, totals, progress } = monitor;
  const phases = PHASES.map((phase) => [phase, phase === progress?.phase] as const);
  const seals = Object.entries({ held: totals.sealed, missed: totals.missed });
  const { unresolved, ...classes } = last?.totals ?? {};
  const faulty = new Set([...evidence.map(({ accused }) => accused), ...(oprf?.proven.keys() ?? [])]);
  return [
    single('concordat_epoch', 'The current epoch, or the next.', epoch),
    labelled('concordat_epoch_phase', '1 for the phase of the latest epoch.', 'phase', phases),
    labelled('concordat_epochs_sealed_total', 'Seals, by whether this bank has the rows.', 'rows', seals),
    {
      name: 'concordat_epoch_duration_seconds',
      help: 'Time from the first view to the seal.',
      type: 'histogram',
      samples: monitor.durations.samples('concordat_epoch_duration_seconds', {}),
    },
    single('concordat_view_changes_total', 'Views entered after the first of an epoch.', totals.viewChanges),
    single('concordat_last_seal_timestamp_seconds', 'Time of the newest result.', seconds(last?.at)),
    labelled('concordat_last_seal_keys', 'Keys in the newest result.', 'class', Object.entries(classes)),
    single('concordat_last_seal_unresolved_keys', 'Unresolved keys in the newest result.', unresolved),
    single('concordat_last_seal_included', '1 if this bank was an input.', last?.inputs.includes(bank)),
    single('concordat_disclosed_records_total', 'Raw records that left this bank.', totals.disclosed),
    single('concordat_proven_faulty_banks', 'Banks against which the node has evidence.', faulty.size),
  ];
}

function periodMetrics({ epoch, periods }: NodeStatus): Metric[] {
  const last = periods?.last ?? undefined;
  const phases = Object.keys(PERIOD_PHASES).map((phase) => [phase, phase === periods?.status.phase] as const);
  const pairs = last
    ? Object.entries({ confirmed: last.confirmed.length, unconfirmed: last.unconfirmed.length })
    : [];
  return [
    single('concordat_period', 'The current period, or the next.', epoch),
    labelled('concordat_period_phase', '1 for the phase of the current period.', 'phase', phases),
    single(
      'concordat_last_period_timestamp_seconds',
      'Time of the newest result.',
      seconds(last && new Date(last.written)),
    ),
    single(
      'concordat_period_signed_pairs',
      'Own pairs that both banks have signed in the current period.',
      periods?.status.completed.length,
    ),
    labelled('concordat_last_period_pairs', "This bank's pairs in the newest result.", 'state', pairs),
    single(
      'concordat_last_period_reconciled_rows',
      'Own rows that the newest result reconciled.',
      last?.reconciled,
    ),
    single('concordat_open_rows', 'Own rows that the newest result left open.', last?.open),
  ];
}

/**
 * Renders a node's metrics in the Prometheus text format, in base units.
 * @param last the newest epoch on disk, so that an alert on its age survives a restart
 */
export function metricsText(monitor: Monitor, last: PastEpoch | null): string {
  const status = monitor.status();
  const { manifest, linked, failure, nextAt } = status;
  const { bank, totals } = monitor;
  const peers = manifest.banks.map(({ id }) => id).filter((id) => id !== bank);
  const byPeer = (name: string, help: string, value: (peer: string) => Value): Metric => {
    const values = peers.map((peer) => [peer, value(peer)] as const);
    return labelled(name, help, 'peer', values);
  };
  const traffic = (member: 'sent' | 'received' | 'refused') => (peer: string) =>
    monitor.traffic(peer)[member];
  const notices = Object.entries({ info: totals.info, warn: totals.warn, error: totals.error });
  const { user, system } = process.cpuUsage();
  const replica = status.replication === 'unavailable' ? null : status.replication?.replica;
  const text = prometheusText([
    labelled('concordat_node_info', 'The bank of this node.', 'bank', [[bank, 1]]),
    single('concordat_healthy', '1 unless the node has failed.', !failure),
    single('concordat_ready', '1 if it could take part in an epoch.', monitor.notReadyReasons.length === 0),
    single('concordat_next_epoch_timestamp_seconds', 'Time of the next scheduled epoch.', seconds(nextAt)),
    ...(isMatching(manifest.schema) ? periodMetrics(status) : epochMetrics(monitor, status, last)),
    byPeer('concordat_peer_up', '1 while the link is up.', (peer) => linked.includes(peer)),
    byPeer('concordat_peer_sent_bytes_total', 'Message bytes sent to the peer.', traffic('sent')),
    byPeer('concordat_peer_received_bytes_total', 'Message bytes from the peer.', traffic('received')),
    byPeer('concordat_peer_refused_messages_total', 'Refused messages, by sender.', traffic('refused')),
    labelled('concordat_refused_messages_total', 'Refused messages.', 'code', monitor.messageRefusals),
    labelled('concordat_link_refusals_total', 'Refused connections.', 'reason', monitor.linkRefusals),
    labelled('concordat_notices_total', 'Notices to the operator.', 'level', notices),
    ...feedMetrics(status),
    ...oprfMetrics(status),
    single('process_resident_memory_bytes', 'Resident memory.', process.memoryUsage.rss()),
    single('process_cpu_seconds_total', 'Processor time, user and system.', (user + system) / 1e6),
    single('process_start_time_seconds', 'Start time of the process.', performance.timeOrigin / 1000),
  ]);
  return text + (replica?.metrics() ?? '');
}
