import { describe, expect, it } from 'vitest';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import { encodeEntry } from '../../../../src/extensions/replication/core/operations/entry.js';
import { messageCodec } from '../../../../src/extensions/replication/core/raft/messages.js';
import { ReplicationChecker } from '../../../../src/extensions/replication/sim/log/checker.js';
import { payment, tally } from '../../../../src/extensions/replication/sim/log/payments.js';
import { Network } from '../../../../src/virtual/network.js';
import { Random } from '../../../../src/virtual/random.js';
import { RAFT } from '../../../campaign/replication/engines.js';
import { drawScenarioFor, runReplication } from '../../../campaign/replication/run.js';
import { drawReplicationScenario, replicationNetworkOf } from '../../../campaign/replication/scenario.js';
import { entry, executorOn, signed } from '../core/operations-fixture.js';
import { RaftCluster } from '../core/raft/cluster.js';

const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe('scenarios of replication', () => {
  const drawn = seeds(500).map((seed) => drawReplicationScenario(seed));

  it('are plain data, are deterministic for a seed, and have valid network models', () => {
    for (const scenario of drawn) {
      expect(JSON.parse(JSON.stringify(scenario))).toEqual(scenario);
      expect(
        () => new Network(replicationNetworkOf(scenario), scenario.replicas, new Random(1)),
      ).not.toThrow();
    }
    expect(drawReplicationScenario(7)).toEqual(drawn[6]);
  });

  it('heal, and let no more than one replica lose its state', () => {
    for (const { partitions, healsAtMs, crashes } of drawn) {
      for (const { untilMs } of partitions) expect(untilMs).toBeLessThanOrEqual(healsAtMs);
      const forgetful = new Set(crashes.filter(({ disk }) => disk).map(({ bank }) => bank));
      expect(forgetful.size).toBeLessThanOrEqual(1);
    }
  });
});

describe('Raft under crashes, partitions and bad links', () => {
  it('keeps one order, does everything once, and loses nothing that was acknowledged', () => {
    const verdicts = seeds(40).map((seed) => runReplication(drawReplicationScenario(seed), RAFT));
    for (const [i, { violations }] of verdicts.entries()) expect(violations, `seed ${i + 1}`).toEqual([]);
    const sum = (key: 'crashes' | 'torn' | 'restored'): number =>
      verdicts.reduce((all, each) => all + each[key], 0);
    expect(sum('crashes')).toBeGreaterThan(20);
    expect(sum('torn')).toBeGreaterThan(0);
    expect(sum('restored')).toBeGreaterThan(5);
    expect(verdicts.filter(({ views }) => views > 1).length).toBeGreaterThan(10);
  });

  it('lets a replica that serves a false state mislead none that is behind', () => {
    const engine = { ...RAFT, maxByzantine: () => 1 };
    const verdicts = seeds(15).map((seed) =>
      runReplication(drawScenarioFor(engine, seed, { replicas: 4, adversaries: ['false-state'] }), engine),
    );
    for (const [i, { violations }] of verdicts.entries()) expect(violations, `seed ${i + 1}`).toEqual([]);
    expect(verdicts.some(({ restored }) => restored > 0)).toBe(true);
  });

  it('commits two orders when one replica runs twice', () => {
    const engine = { ...RAFT, maxByzantine: () => 1 };
    const run = (seed: number) =>
      runReplication(drawScenarioFor(engine, seed, { replicas: 3, adversaries: ['twins'] }), engine);
    expect(seeds(60).some((seed) => run(seed).violations[0]?.startsWith('order:'))).toBe(true);
  });

  it('is the same run for the same seed', () => {
    const run = () => runReplication(drawReplicationScenario(11), RAFT);
    expect(run()).toEqual(run());
  });

  it('loses agreement to one Byzantine replica, since it tolerates only crashes', () => {
    // Replica 3 votes for whoever asks, and says that it has whatever it was sent.
    const cluster = RaftCluster.of(3).cut(1, 2);
    const misbehave = (to: number): void => {
      for (let asked = cluster.asked(3, to); asked.length > 0; asked = cluster.asked(3, to))
        for (const bytes of asked) {
          const message = decode(messageCodec, bytes);
          const { term } = message;
          if (message.type === 'vote') cluster.say(3, to, { type: 'vote-answer', term, granted: true });
          if (message.type === 'append') {
            const index = message.previous.index + message.entries.length;
            cluster.say(3, to, { type: 'appended', abstains: false, term, index });
          }
        }
    };
    for (const id of [1, 2]) {
      cluster.campaign(id);
      misbehave(id);
      cluster.propose(id);
      misbehave(id);
    }
    const checker = new ReplicationChecker();
    for (const id of [1, 2]) {
      expect(cluster.statuses[id - 1]).toEqual(['leader', 1, 2, 2]);
      // What each has committed, as the log above would have it.
      checker.committed(id, 1, new Uint8Array(0));
      checker.committed(id, 2, encodeEntry([signed([tally(`${id}`)])]));
    }
    expect(checker.violations).toEqual(['order: 2 disagrees with the others on entry 2']);
  });
});

describe('the invariant checker of replication', () => {
  /** Returns an invariant checker and an executor that have seen the same entries. */
  const watched = (...batches: Parameters<typeof signed>[]) => {
    const [checker, executor] = [new ReplicationChecker(), executorOn({ interval: 1 })];
    for (const [i, batch] of batches.entries()) {
      const one = signed(...batch);
      checker.committed(0, i + 1, encodeEntry([one]));
      const { results, root } = entry(executor, one);
      checker.executed(0, i + 1, results, root);
    }
    return { checker, executor };
  };
  const pay = payment({ from: 'a', to: 'b', amount: 60 });

  it('is quiet when all is well', () => {
    const { checker, executor } = watched([[pay, tally('x')]], [[pay, tally('y')], { number: 2 }], [[pay]]);
    checker.state(0, executor);
    checker.acknowledged(0, 'x', [{ type: 'done', value: new Uint8Array(0) }]);
    checker.acknowledged(0, 'y', [{ type: 'rolled-back', code: 'overdrawn' }]);
    expect(checker.violations).toEqual([]);
  });

  it('detects a gap in the order, a wrong checkpoint, a wrong state and a false acknowledgement', () => {
    const { checker } = watched([[pay, tally('x')]]);
    checker.committed(1, 3, new Uint8Array(0));
    checker.checkpoint(1, 1, new Uint8Array(32));
    checker.state(1, { get: () => null });
    checker.acknowledged(0, 'z', [{ type: 'done', value: new Uint8Array(0) }]);
    expect(checker.violations.map((violation) => violation.split(':')[0])).toEqual([
      'order',
      'checkpoint',
      'state',
      'state',
      'state',
      'acknowledged',
    ]);
  });

  it('sees a key that only a batch which was rolled back has written', () => {
    const { checker } = watched([[tally('x'), pay, pay]]);
    checker.state(1, watched([[tally('x')]]).executor);
    expect(checker.violations).toEqual(['state: 1 has 1 for tally/x, not null']);
  });

  it('sees a false outcome of a later operation, and a failure of what was never ordered', () => {
    const { checker } = watched([[tally('x'), pay]]);
    const failed = { type: 'failed', code: 'overdrawn' } as const;
    checker.acknowledged(0, 'x', [{ type: 'done', value: new Uint8Array(0) }, failed]);
    checker.acknowledged(0, 'y', [failed]);
    expect(checker.violations).toHaveLength(2);
  });

  it('sees a batch that is executed again, or not at all', () => {
    const { checker } = watched([[tally('x')]]);
    const again = signed([tally('x')]);
    checker.committed(0, 2, encodeEntry([again]));
    const { results } = entry(executorOn(), again);
    checker.executed(0, 2, results, null);
    checker.executed(1, 1, [{ ...results[0]!, status: 'repeated' }], null);
    expect(checker.violations.map((violation) => violation.split(':')[0])).toEqual(['once', 'once']);
  });
});
