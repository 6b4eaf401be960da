/** The Prometheus metrics of a node. They name banks and count keys, but contain no records. */

import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import { SOFTWARE_VERSION } from '../../system/software.js';
import type { Monitor } from './monitor.js';
import type { PageResults } from './page-results.js';
import { type MetricValue, type Panel, type Scrape, unixSeconds } from './panel.js';

/** The upper bounds of the buckets for epoch durations, in seconds. */
const DURATION_BUCKETS = [0.25, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600];

/**
 * Returns the function that renders a node's metrics in the Prometheus text format, in base units. Each
 * scrape has its own registry, so a removed peer disappears from it, and the global registry of the embedding
 * program is not touched.
 */
export function metricsRenderer(
  monitor: Monitor,
  panels: readonly Panel[],
  results: PageResults,
): () => Promise<string> {
  const durations = new Histogram({
    name: 'concordat_epoch_duration_seconds',
    help: 'Time from the first view to the seal.',
    buckets: DURATION_BUCKETS,
    registers: [],
  });
  monitor.onEpochDuration = (seconds) => durations.observe(seconds);
  return async () => {
    const registry = new Registry();
    const create = (name: string, help: string, labelNames: string[]): Counter | Gauge => {
      const options = { name, help, labelNames, registers: [registry] };
      return name.endsWith('_total') ? new Counter(options) : new Gauge(options);
    };
    const scrape: Scrape = {
      single(name, help, value, labels = {}) {
        const metric = create(name, help, Object.keys(labels));
        // A new metric has a sample of 0, which would pass for a measurement.
        if (value === undefined) metric.remove();
        else metric.inc(labels, Number(value));
      },
      labelled(name, help, label, values) {
        const metric = create(name, help, [label].flat());
        for (const [text, value] of values) metric.labels(...[text].flat()).inc(Number(value));
      },
      addEpochDurations: () => registry.registerMetric(durations),
    };
    measureNode(scrape, monitor);
    for (const panel of panels) await panel.measure(scrape, results);
    return registry.metrics();
  };
}

/** Adds the metrics that every node has, whatever its jobs. */
function measureNode({ single, labelled }: Scrape, monitor: Monitor): void {
  const { manifest, linked, failure, nextAt, pendingChange } = monitor.status();
  const { bank, totals } = monitor;
  const peers = manifest.banks.map(({ id }) => id).filter((id) => id !== bank);
  const byPeer = (name: string, help: string, value: (peer: string) => MetricValue): void => {
    const values = peers.map((peer) => [peer, value(peer)] as const);
    labelled(name, help, 'peer', values);
  };
  const traffic = (member: 'sent' | 'received' | 'refused') => (peer: string) =>
    monitor.traffic(peer)[member];
  const notices = Object.entries({ info: totals.info, warn: totals.warn, error: totals.error });
  const { user, system } = process.cpuUsage();
  labelled('concordat_node_info', 'The bank of this node.', 'bank', [[bank, 1]]);
  labelled('concordat_build_info', 'The version of the software.', 'version', [[SOFTWARE_VERSION, 1]]);
  single('concordat_manifest_change_pending', '1 while a change is not in force.', Boolean(pendingChange));
  single('concordat_healthy', '1 unless the node has failed.', !failure);
  single('concordat_ready', '1 if it could take part in an epoch.', monitor.notReadyReasons.length === 0);
  single('concordat_next_epoch_timestamp_seconds', 'Time of the next scheduled epoch.', unixSeconds(nextAt));
  byPeer('concordat_peer_up', '1 while the link is up and answered.', (peer) => linked.includes(peer));
  byPeer('concordat_peer_sent_bytes_total', 'Message bytes sent to the peer.', traffic('sent'));
  byPeer('concordat_peer_received_bytes_total', 'Message bytes from the peer.', traffic('received'));
  byPeer('concordat_peer_refused_messages_total', 'Refused messages, by sender.', traffic('refused'));
  labelled('concordat_refused_messages_total', 'Refused messages.', 'code', monitor.messageRefusals);
  labelled('concordat_link_refusals_total', 'Refused connections.', 'reason', monitor.linkRefusals);
  labelled('concordat_notices_total', 'Notices to the operator.', 'level', notices);
  single('process_resident_memory_bytes', 'Resident memory.', process.memoryUsage.rss());
  single('process_cpu_seconds_total', 'Processor time, user and system.', (user + system) / 1e6);
  single('process_start_time_seconds', 'Start time of the process.', performance.timeOrigin / 1000);
}
