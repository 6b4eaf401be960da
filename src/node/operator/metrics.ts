import type { OprfUsage } from '../../protocol/oprf/server.js';
import { DURATION_BUCKETS, type Monitor, type NodeStatus, PHASES } from './monitor.js';
import type { PastEpoch } from './result-reader.js';

/** What follows a metric's name, and its value. */
type Sample = readonly [suffix: string, value: number | boolean];

const by = (label: string, values: Iterable<Sample>): Sample[] =>
  [...values].map(([text, value]) => [
    `{${label}="${text.replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"}`,
    value,
  ]);

function family(
  name: string,
  help: string,
  samples: number | boolean | readonly Sample[],
  type?: 'histogram',
): string {
  const all: readonly Sample[] = typeof samples === 'object' ? samples : [['', samples]];
  const lines = all.map(([suffix, value]) => `${name}${suffix} ${Number(value)}\n`).join('');
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type ?? (name.endsWith('_total') ? 'counter' : 'gauge')}\n${lines}`;
}

function oprfMetrics({ manifest: { oprf: guessing }, oprf: tags }: NodeStatus): string[] {
  if (!guessing || !tags?.status) return [];
  const { status: standing, progress } = tags;
  const meter = (name: string, help: string, of: Exclude<keyof OprfUsage, 'bank'>): string =>
    family(
      `concordat_tag_${name}`,
      help,
      by(
        'client',
        standing.meters.map((each) => [each.bank, each[of]]),
      ),
    );
  return [
    family('concordat_tag_key_version', 'Of the key of tags.', guessing.version),
    family('concordat_tag_budget', 'Evaluations for each bank in a period.', guessing.budget),
    family('concordat_tag_period_seconds', 'The time after which budgets are renewed.', guessing.period),
    family('concordat_tag_allowance', 'More for each bank, once under this key.', guessing.allowance),
    meter('budget_used', "What this node has granted of this period's budget.", 'used'),
    meter('allowance_drawn', 'And of the allowance.', 'drawn'),
    meter('evaluations_left', 'What it would still grant in this period.', 'left'),
    meter('evaluations_total', 'All that it has granted under this key.', 'total'),
    meter('repeated_requests_total', 'Requests that came again, and were not charged.', 'repeated'),
    meter('refused_requests_total', 'Requests that it refused.', 'refused'),
    family('concordat_tag_share_held', '1 when it has its share of the key.', standing.meters.length > 0),
    family('concordat_tag_counts_lost', '1 when its counts under this key were lost.', standing.countsLost),
    family('concordat_tags_kept', 'Tags that this bank has on disk.', standing.kept),
    family(
      'concordat_tags_awaited',
      'Tags that it is still request.',
      progress ? progress.total - progress.done : 0,
    ),
    family(
      'concordat_tag_waiting',
      '1 while it sits out because servers grant no more of the tags that it lacks.',
      tags.wait !== null,
    ),
    family(
      'concordat_tag_complete_timestamp_seconds',
      'The renewal that is expected to cover its last missing tag; 0 for none.',
      (tags.wait?.completeAt ?? 0) / 1000,
    ),
  ];
}

/**
 * A node's metrics in the text format 0.0.4 of Prometheus, in base units. They name banks and count keys, and hold no record.
 * @param last the newest epoch on disk, so that an alarm on its age outlives a restart
 */
export function metricsText(monitor: Monitor, last: PastEpoch | null): string {
  const { manifest, epoch, linked, failure, nextAt, oprf: tags, evidence = [] } = monitor.status();
  const { totals, durations, progress } = monitor;
  const peers = manifest.banks.map(({ id }) => id).filter((id) => id !== monitor.bank);
  const byPeer = (of: (peer: string) => number | boolean) =>
    by(
      'peer',
      peers.map((peer) => [peer, of(peer)]),
    );
  const { unresolved, ...classes } = last?.totals ?? { unresolved: [] };
  const { user, system } = process.cpuUsage();
  const histogram: Sample[] = [
    ...DURATION_BUCKETS.map(
      (bound, i): Sample => [
        `_bucket{le="${Number.isFinite(bound) ? bound : '+Inf'}"}`,
        durations.buckets[i]!,
      ],
    ),
    ['_sum', durations.seconds],
    ['_count', durations.buckets.at(-1)!],
  ];
  return [
    family('concordat_node_info', 'The bank of this node.', by('bank', [[monitor.bank, 1]])),
    family('concordat_healthy', '1 unless the node has failed.', !failure),
    family('concordat_ready', '1 when it could take part in an epoch.', monitor.notReadyReasons.length === 0),
    family('concordat_epoch', 'The epoch under way, or the next.', epoch),
    family(
      'concordat_epoch_phase',
      '1 for the phase of the latest epoch.',
      by(
        'phase',
        PHASES.map((phase) => [phase, phase === progress?.phase]),
      ),
    ),
    family(
      'concordat_epochs_sealed_total',
      'Seals, by whether this bank has the rows.',
      by('rows', [
        ['held', totals.sealed],
        ['missed', totals.missed],
      ]),
    ),
    family('concordat_epoch_duration_seconds', 'From the first view to the seal.', histogram, 'histogram'),
    family('concordat_view_changes_total', 'Views entered after the first of an epoch.', totals.viewChanges),
    family(
      'concordat_next_epoch_timestamp_seconds',
      'When the schedule asks next.',
      nextAt ? nextAt.getTime() / 1000 : [],
    ),
    family(
      'concordat_last_seal_timestamp_seconds',
      'When the newest result was written.',
      last ? last.at.getTime() / 1000 : [],
    ),
    family('concordat_last_seal_keys', 'Keys of the newest result.', by('class', Object.entries(classes))),
    family('concordat_last_seal_unresolved_keys', 'Its disputed keys that stayed open.', unresolved),
    family(
      'concordat_last_seal_included',
      "1 when this bank's records are in it.",
      last?.inputs.includes(monitor.bank) ?? [],
    ),
    family('concordat_disclosed_records_total', 'Raw records that left this bank.', totals.disclosed),
    family(
      'concordat_proven_faulty_banks',
      'Banks against which the node has proof.',
      new Set([...evidence.map(({ accused }) => accused), ...(tags?.proven.keys() ?? [])]).size,
    ),
    family(
      'concordat_peer_up',
      '1 while the link is up.',
      byPeer((peer) => linked.includes(peer)),
    ),
    family(
      'concordat_peer_sent_bytes_total',
      'Of messages handed to the link.',
      byPeer((peer) => monitor.traffic(peer).sent),
    ),
    family(
      'concordat_peer_received_bytes_total',
      'Of messages from the link.',
      byPeer((peer) => monitor.traffic(peer).received),
    ),
    family(
      'concordat_peer_refused_messages_total',
      'Refused messages, by sender.',
      byPeer((peer) => monitor.traffic(peer).refused),
    ),
    family(
      'concordat_refused_messages_total',
      'Refused messages, by code.',
      by('code', monitor.messageRefusals),
    ),
    family(
      'concordat_link_refusals_total',
      'Connections that the transport refused.',
      by('reason', monitor.linkRefusals),
    ),
    family(
      'concordat_notices_total',
      'Notices to the operator.',
      by('level', [
        ['info', totals.info],
        ['warn', totals.warn],
        ['error', totals.error],
      ]),
    ),
    ...oprfMetrics(monitor.status()),
    family('process_resident_memory_bytes', 'Resident memory.', process.memoryUsage.rss()),
    family('process_cpu_seconds_total', 'Processor time, user and system.', (user + system) / 1e6),
    family('process_start_time_seconds', 'When the process began.', performance.timeOrigin / 1000),
  ].join('');
}
