import { describe, expect, it } from 'vitest';
import { frameLogMessage } from '../../../../../src/extensions/replication/core/log/messages.js';
import { healthOf } from '../../../../../src/extensions/replication/core/monitor/metrics.js';
import type { StateMachine } from '../../../../../src/extensions/replication/core/operations/state-machine.js';
import { ReplicationChecker } from '../../../../../src/extensions/replication/sim/log/checker.js';
import { tally } from '../../../../../src/extensions/replication/sim/log/payments.js';
import type { Partition } from '../../../../../src/virtual/network.js';
import { Random } from '../../../../../src/virtual/random.js';
import { World } from '../../../../../src/virtual/world.js';
import { simulatedAuthenticators } from '../../../../campaign/replication/authenticators.js';
import { calmWith } from '../../../../campaign/replication/calm.mjs';
import { CrashingReplica } from '../../../../campaign/replication/crashing-replica.js';
import { ENGINES } from '../../../../campaign/replication/engines.js';
import { drawReplicationScenario, replicationNetworkOf } from '../../../../campaign/replication/scenario.js';

interface ClusterOptions {
  /** The value that each replica's state machine stores. Values that differ stand for a clock or a random number. */
  readonly values?: readonly number[];
  readonly latencyMs?: number;
  readonly interval?: number;
  readonly partitions?: readonly Partition[];
}

/** Four honest replicas in the simulator, on the default timeouts and with one entry in flight at a time. */
class Cluster {
  readonly failures: unknown[] = [null, null, null, null];
  readonly nodes: readonly CrashingReplica[];
  readonly world: World;

  constructor(engine: string, { values = [0, 0, 0, 0], interval = 5, ...network }: ClusterOptions = {}) {
    const scenario = drawReplicationScenario(1, { ...calmWith(0, ''), byzantine: [], ...network });
    const random = new Random(1);
    const checker = new ReplicationChecker();
    checker.stopped = (replica, failure) => {
      this.failures[replica] = failure;
    };
    this.nodes = simulatedAuthenticators(4).map((authenticator, index) => {
      const machine: StateMachine = {
        kinds: { tally: [1] },
        execute: (_, state) => void state.set('key', Uint8Array.of(values[index]!)),
      };
      return new CrashingReplica({
        engine: ENGINES[engine]!.create(scenario, index, authenticator),
        index,
        replicas: 4,
        random: () => random.next(),
        authenticator,
        machine,
        interval,
        checker,
        taskMs: 0,
        crashes: [],
        mayCrash: () => false,
      });
    });
    this.world = new World({
      nodes: this.nodes,
      network: replicationNetworkOf(scenario),
      random,
      label: () => 'message',
    });
    // Raft needs an election first.
    this.run(12_000);
  }

  run(ms: number): this {
    let isOver = false;
    this.world.after(ms, () => {
      isOver = true;
    });
    this.world.run({ until: () => isOver, maxTimeMs: this.world.now + 2 * ms, maxEvents: 1e6 });
    return this;
  }

  /** Submits one batch of `count` operations at a bank. */
  submit(bank: number, count: number, onResult: () => void = () => {}): this {
    const operations = new Array(count).fill(tally('x'));
    this.world.inject(bank, this.nodes[bank]!.submit({ operations, atomic: true }, onResult));
    return this;
  }

  get stopped(): number[] {
    return [...this.failures.keys()].filter((replica) => this.failures[replica]);
  }

  healthAt(replica: number): ReturnType<typeof healthOf> {
    return healthOf(this.nodes[replica]!.replica.status, { proven: 0 });
  }
}

describe.each(['linear', 'pbft', 'raft'])('replicas on %s', (engine) => {
  it.each([
    { outcome: 'the one replica that differs', values: [0, 0, 1, 0], stopped: [2] },
    { outcome: 'all replicas if two halves differ', values: [0, 1, 0, 1], stopped: [0, 1, 2, 3] },
    { outcome: 'all replicas if no two agree', values: [0, 1, 2, 3], stopped: [0, 1, 2, 3] },
  ])('stop $outcome at the next checkpoint, and name the cause', ({ values, stopped }) => {
    const cluster = new Cluster(engine, { values }).submit(1, 4).run(5000);
    expect(cluster.stopped).toEqual([]);
    expect(cluster.submit(1, 1).run(3000).stopped).toEqual(stopped);
    for (const replica of stopped)
      expect(cluster.failures[replica]).toMatchObject({
        code: 'STATE_DIVERGED',
        message: expect.stringContaining('not deterministic'),
      });
  });

  it('are not stopped by one peer that sends a false root for every checkpoint', () => {
    const cluster = new Cluster(engine);
    for (let round = 0; round < 3; round++) {
      const index = cluster.nodes[0]!.executor.applied + 1;
      const bytes = frameLogMessage({ type: 'root', index, root: new Uint8Array(32), asks: true });
      cluster.world.inject(3, { send: [0, 1, 2].map((to) => ({ to, bytes })), timers: [] });
      cluster.submit(1, 5).run(3000);
    }
    expect(cluster.stopped).toEqual([]);
    expect(cluster.nodes.map((_, replica) => cluster.healthAt(replica).score)).toEqual([100, 100, 100, 100]);
  });

  it('lose their health while the log is stalled, and regain it afterwards', () => {
    const partitions = [{ fromMs: 12_000, untilMs: 24_000, groups: [[0], [1], [2], [3]] }];
    const cluster = new Cluster(engine, { partitions }).submit(1, 1).run(11_500);
    expect(cluster.healthAt(1).factors).toMatchObject({ progress: 0, peers: 0 });
    expect(cluster.healthAt(2).factors).toMatchObject({ progress: 100, peers: 0 });
    cluster.run(35_000);
    for (let second = 0; second < 60; second++) expect(cluster.run(1000).healthAt(1).score).toBe(100);
  });
});

describe.each(['linear', 'pbft'])('replicas on %s', (engine) => {
  it('stop replacing honest leaders when no leader can reach the minimum throughput', () => {
    const cluster = new Cluster(engine, { latencyMs: 200, interval: 1000 });
    const submit = (): void => void cluster.submit(1, 51, () => cluster.world.after(1, submit));
    for (let i = 0; i < 12; i++) submit();
    const { view } = cluster.run(120_000).nodes[2]!.replica.status;
    expect(view).toBeGreaterThan(0);
    expect(cluster.run(90_000).nodes[2]!.replica.status.view).toBe(view);
  });

  it('notice that they lag when the leader withholds its entries from them', () => {
    const cluster = new Cluster(engine, { interval: 1000 });
    const node = cluster.nodes[3]!;
    const receive = node.message.bind(node);
    // Only status messages are this short.
    node.message = (from, bytes) => (bytes.length < 20 ? receive(from, bytes) : { send: [], timers: [] });
    for (let i = 0; i < 50; i++) cluster.submit(1, 1).run(300);
    expect(cluster.run(30_000).healthAt(3)).toMatchObject({ score: 50, lowest: 'lag' });
  });
});
