import { describe, expect, it } from 'vitest';
import { countingAuthenticator } from '../../../../../src/extensions/replication/core/engine/authenticator.js';
import type {
  ReplicaOutput,
  ReplicaStatus,
} from '../../../../../src/extensions/replication/core/log/replica.js';
import {
  healthOf,
  ReplicationMetrics,
} from '../../../../../src/extensions/replication/core/monitor/metrics.js';
import { measureReplica } from '../../../../../src/extensions/replication/node/replica-metrics.js';
import { AUTHENTICATORS } from '../operations-fixture.js';

const STATUS: ReplicaStatus = {
  role: 'leader',
  view: 3,
  leader: 0,
  committed: 9,
  reported: 9,
  stable: 5,
  last: 9,
  accepts: true,
  abstains: false,
  applied: 8,
  pending: { batches: 2, ready: 0, entries: 1 },
  fetching: null,
  successor: null,
  inspected: { nodes: 4, records: 2 },
  waits: { progress: 0, checkpoint: 0, peers: 0 },
  leaderSlowness: 0,
};
const executed = (index: number, checkpoint: boolean): ReplicaOutput => ({
  type: 'executed',
  index,
  checkpoint,
  results: [
    {
      bank: 0,
      number: index,
      digest: null,
      status: 'executed',
      outcomes: [
        { type: 'done', value: new Uint8Array(0) },
        { type: 'denied', code: 'compliance' },
      ],
    },
  ],
});
const stable = (index: number): ReplicaOutput => ({
  type: 'stable',
  checkpoint: { index, root: new Uint8Array(32), proof: new Uint8Array(0) },
});

/** Returns the samples that a node's scrape gets for these counts, by name and label. */
function samplesOf(counts: ReplicationMetrics): Record<string, unknown> {
  const samples: Record<string, unknown> = {};
  measureReplica(
    {
      single(name, _, value) {
        samples[name] = value;
      },
      labelled(name, _, label, values) {
        for (const [text, value] of values) samples[`${name}{${label}=${text}}`] = value;
      },
    },
    {
      counts,
      status: { ...STATUS, intact: true },
      health: 97,
      storageBytes: 4096,
      signatures: 0,
      verifications: 0,
    },
  );
  return samples;
}

describe('the metrics of a replica', () => {
  it('measure how long an entry stays in each phase, by the clock of the host', () => {
    const metrics = new ReplicationMetrics();
    metrics.observe(1000, [{ type: 'phase', index: 1, phase: 'proposed' }]);
    metrics.observe(1020, [
      { type: 'task', task: { type: 'execute', index: 1, payload: new Uint8Array(0) } },
    ]);
    metrics.observe(1021, [executed(1, false)]);
    expect(Object.fromEntries(metrics.phaseSeconds)).toEqual({ proposed: 0.02, ordered: 0.001 });
    expect(Object.fromEntries(metrics.phaseEntries)).toEqual({ proposed: 1, ordered: 1 });
  });

  it('count outcomes, denials, suspicions apart from proof, and views after the first', () => {
    const metrics = new ReplicationMetrics();
    metrics.observe(0, [
      executed(1, false),
      { type: 'leader', view: 1, leader: 0 },
      { type: 'leader', view: 1, leader: 2 },
      { type: 'leader', view: 2, leader: 1 },
      { type: 'suspected', replica: 2, reason: 'slow' },
      { type: 'proven', replica: 2, fault: 'equivocation', proof: new Uint8Array(0) },
      { type: 'refused', from: 1, code: 'ENCODING_TRUNCATED' },
    ]);
    expect(samplesOf(metrics)).toMatchObject({
      'concordat_replication_operations_total{outcome=done}': 1,
      'concordat_replication_denied_total{demand=compliance}': 1,
      'concordat_replication_suspicions_total{reason=slow}': 1,
      'concordat_replication_faults_total{fault=equivocation}': 1,
      'concordat_replication_refused_total{code=ENCODING_TRUNCATED}': 1,
      concordat_replication_view_changes_total: 1,
      concordat_replication_health_percent: 97,
      concordat_replication_storage_bytes: 4096,
    });
  });

  it('count a repeated batch by its number of operations, like an executed one', () => {
    const metrics = new ReplicationMetrics();
    const first = executed(1, false) as Extract<ReplicaOutput, { type: 'executed' }>;
    metrics.observe(0, [{ ...first, results: [{ ...first.results[0]!, status: 'repeated' }] }]);
    expect(metrics.outcomes.get('repeated')).toBe(2);
  });

  it('count signatures without changing them', () => {
    const work = { signatures: 0, verifications: 0 };
    const counted = countingAuthenticator(AUTHENTICATORS[1]!, work);
    const statement = Uint8Array.of(1);
    expect(counted.verify(1, statement, counted.sign(statement))).toBe(true);
    expect(counted.verify(0, statement, counted.sign(statement))).toBe(false);
    expect(work).toEqual({ signatures: 2, verifications: 2 });
  });
});

describe('the health of a replica', () => {
  const health = (changes: Partial<ReplicaStatus>, metrics = { proven: 0 }) => {
    const { score, lowest } = healthOf({ ...STATUS, ...changes }, metrics);
    return [score, lowest];
  };

  it('is that of its lowest factor, and names it', () => {
    expect(health({ pending: { ...STATUS.pending, entries: 0 } })).toEqual([100, 'leader']);
    expect(health({ leader: null })).toEqual([0, 'leader']);
    expect(health({ fetching: 12 })).toEqual([0, 'state']);
    expect(health({ pending: { ...STATUS.pending, entries: 32 } })).toEqual([50, 'execution']);
    expect(health({}, { proven: 1 })).toEqual([50, 'faults']);
  });

  it('falls while the log is stalled, the leader is slow, or the replica lags or is cut off', () => {
    const waiting = (waits: Partial<ReplicaStatus['waits']>) =>
      health({ waits: { ...STATUS.waits, ...waits } });
    expect(waiting({ progress: 0.6 })).toEqual([50, 'progress']);
    expect(waiting({ progress: 7 })).toEqual([0, 'progress']);
    expect(waiting({ checkpoint: 1.2 })).toEqual([50, 'checkpoints']);
    expect(waiting({ peers: 2 })).toEqual([0, 'peers']);
    expect(health({ abstains: true })).toEqual([0, 'voting']);
    expect(health({ leaderSlowness: 0.75 })).toEqual([40, 'throughput']);
    expect(health({ reported: 59 })).toEqual([50, 'lag']);
  });

  it('counts checkpoints as pending only until they or a later one are stable', () => {
    const metrics = new ReplicationMetrics();
    metrics.observe(0, [executed(4, true), executed(5, false), executed(8, true), executed(9, true)]);
    expect(metrics.pendingCheckpoints).toBe(3);
    metrics.observe(0, [stable(8)]);
    expect(metrics.pendingCheckpoints).toBe(1);
  });
});
