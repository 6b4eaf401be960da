import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../../../src/crypto/encoding/bytes.js';
import type { RaftRecord } from '../../../../../src/extensions/replication/core/raft/wal.js';
import { RaftCluster } from './cluster.js';

/** Returns the write-ahead log of a replica whose entries have these terms. */
const withTerms = (...terms: readonly number[]): RaftRecord[] => [
  { type: 'hard-state', term: terms.at(-1) ?? 0, vote: null },
  { type: 'entries', previous: 0, entries: terms.map((term) => ({ term, payload: utf8('x') })) },
];
const roles = (cluster: RaftCluster): readonly string[] => cluster.statuses.map(([role]) => role);
const terms = (cluster: RaftCluster): readonly number[] => cluster.statuses.map(([, term]) => term);

describe('an election of Raft, as etcd has published it', () => {
  it.each([false, true])('is won by each replica in its turn (pre-vote: %s)', (preVote) => {
    const cluster = RaftCluster.of(3, 0, { preVote });
    for (const id of [1, 2, 3]) {
      cluster.campaign(id).settle();
      expect(roles(cluster)).toEqual([1, 2, 3].map((other) => (other === id ? 'leader' : 'follower')));
      expect(terms(cluster)).toEqual([id, id, id]);
    }
  });

  it('is won alone where there is nobody else', () => {
    for (const preVote of [false, true])
      expect(RaftCluster.of(1, 0, { preVote }).campaign(1).propose(1, 2).statuses).toEqual([
        ['leader', 1, 3, 3],
      ]);
  });

  it.each([false, true])(
    'lets an older entry of a majority replace a newer one (pre-vote: %s)',
    (preVote) => {
      const voted: RaftRecord[] = [{ type: 'hard-state', term: 2, vote: 2 }];
      const cluster = new RaftCluster([withTerms(1), withTerms(1), withTerms(2), voted, voted], { preVote });
      expect(cluster.campaign(1).settle().statuses[0]).toEqual(['follower', 2, 1, 0]);
      expect(cluster.campaign(1).settle().statuses).toEqual([
        ['leader', 3, 2, 2],
        ...Array.from({ length: 4 }, () => ['follower', 3, 2, 2]),
      ]);
      for (const id of [1, 2, 3, 4, 5]) expect(cluster.terms(id)).toEqual([1, 3]);
    },
  );

  it('is disturbed by a candidate that was cut off, unless there are pre-votes', () => {
    const duel = (preVote: boolean): RaftCluster => {
      const cluster = RaftCluster.of(3, 0, { preVote }).cut(1, 3).campaign(1).settle().campaign(3).settle();
      expect(roles(cluster)).toEqual(['leader', 'follower', preVote ? 'follower' : 'electing']);
      return cluster.heal().campaign(3).settle();
    };
    expect(duel(false).statuses.map((status) => status.slice(0, 3))).toEqual([
      ['follower', 2, 1],
      ['follower', 2, 1],
      ['follower', 2, 0],
    ]);
    expect(duel(true).statuses.map((status) => status.slice(0, 3))).toEqual([
      ['leader', 1, 1],
      ['follower', 1, 1],
      ['follower', 1, 0],
    ]);
  });

  it('ends for a candidate when it hears from the winner', () => {
    const cluster = RaftCluster.of(3).isolate(1).campaign(1).settle().campaign(3).settle().heal();
    cluster.heartbeat(3).settle().propose(3).settle().heartbeat(3).settle();
    expect(cluster.statuses).toEqual([
      ['follower', 1, 2, 2],
      ['follower', 1, 2, 2],
      ['leader', 1, 2, 2],
    ]);
  });

  it('is lost by a candidate that lacks an entry, and won by one that has it', () => {
    const cluster = RaftCluster.of(3, 10, { preVote: true }).campaign(1).settle().propose(1).deliver(2);
    cluster.campaign(3).deliver(1).deliver(2).settle();
    expect(cluster.statuses).toEqual([
      ['leader', 1, 12, 12],
      ['follower', 1, 12, 12],
      ['follower', 1, 12, 12],
    ]);
    expect(cluster.campaign(2).settle().statuses).toEqual([
      ['follower', 2, 13, 13],
      ['leader', 2, 13, 13],
      ['follower', 2, 13, 13],
    ]);
  });

  it('between two replicas is lost by the one that is behind, but ends the leader’s term', () => {
    const cluster = RaftCluster.of(2, 10).campaign(1).settle().propose(1).campaign(2).settle();
    expect(cluster.statuses.map((status) => status.slice(0, 3))).toEqual([
      ['follower', 2, 12],
      ['follower', 2, 11],
    ]);
    expect(cluster.campaign(1).settle().statuses).toEqual([
      ['leader', 3, 13, 13],
      ['follower', 3, 13, 13],
    ]);
    expect([cluster.terms(1), cluster.terms(2)]).toEqual([
      [1, 1, 3],
      [1, 1, 3],
    ]);
  });

  it('goes on in the next round after votes were split', () => {
    const cluster = RaftCluster.of(3, 0, { preVote: true }).campaign(1).settle().isolate(1);
    cluster.campaign(2, 3).settle();
    expect(cluster.statuses.slice(1).map((status) => status.slice(0, 2))).toEqual([
      ['electing', 2],
      ['electing', 2],
    ]);
    cluster.campaign(2).settle();
    expect(cluster.statuses.slice(1).map((status) => status.slice(0, 2))).toEqual([
      ['leader', 3],
      ['follower', 3],
    ]);
  });

  it('succeeds although one replica has a smaller term and the leader has gone', () => {
    const cluster = RaftCluster.of(3, 0, { preVote: true }).isolate(3).campaign(1).settle();
    cluster.campaign(3).settle().campaign(2).settle();
    expect(roles(cluster)).toEqual(['follower', 'leader', 'electing']);
    expect(terms(cluster)).toEqual([2, 2, 0]);
    cluster.heal().isolate(2).campaign(3).settle().campaign(1).settle();
    expect([roles(cluster)[0], roles(cluster)[2]]).toContain('leader');
  });
});

describe('with quorum checks', () => {
  const settings = { checkQuorum: true };

  it('a follower votes for no candidate until its leader has been silent for an election timeout', () => {
    const cluster = RaftCluster.of(3, 0, settings).campaign(1).settle().campaign(3).settle();
    expect(roles(cluster)).toEqual(['leader', 'follower', 'electing']);
    cluster.timeout(2).campaign(3).settle();
    expect(roles(cluster)).toEqual(['follower', 'follower', 'leader']);
  });

  it('a leader that hears no quorum steps down, and is followed by another', () => {
    const cluster = RaftCluster.of(3, 10, settings).campaign(1).settle().campaign(2).settle();
    expect(cluster.statuses.map((status) => status.slice(0, 2))).toEqual([
      ['leader', 1],
      ['electing', 2],
      ['follower', 1],
    ]);
    // The others were heard in the first of these timeouts. What the leader sent meanwhile arrives when it is none any more.
    cluster.heartbeat(1).timeout(1);
    expect(roles(cluster)[0]).toBe('leader');
    cluster.heartbeat(1).timeout(1);
    expect(roles(cluster)[0]).toBe('follower');
    cluster.settle();
    expect(terms(cluster)).toEqual([2, 2, 1]);
    cluster.campaign(2).deliver(1).deliver(3).settle();
    expect(cluster.statuses).toEqual([
      ['follower', 3, 12, 12],
      ['leader', 3, 12, 12],
      ['follower', 3, 12, 12],
    ]);
  });

  it('a leader stays as long as it hears a quorum', () => {
    const cluster = RaftCluster.of(3, 0, settings).campaign(1).settle().isolate(3);
    for (let i = 0; i < 5; i++) cluster.heartbeat(1).settle().timeout(1);
    expect(roles(cluster)[0]).toBe('leader');
  });

  it('a long-isolated candidate makes the leader step down with its higher term', () => {
    const cluster = RaftCluster.of(3, 0, settings).campaign(1).settle().isolate(1);
    for (const more of [1, 2]) {
      cluster.campaign(3).settle();
      expect(roles(cluster)).toEqual(['leader', 'follower', 'electing']);
      expect(terms(cluster)).toEqual([1, 1, 1 + more]);
    }
    cluster.heal().heartbeat(1).settle();
    expect(roles(cluster)[0]).toBe('follower');
    expect(terms(cluster)[0]).toBe(3);
    expect(roles(cluster.campaign(3).settle())[2]).toBe('leader');
  });

  it('a follower that heard too late disrupts the leader, unless there are pre-votes', () => {
    const disrupt = (preVote: boolean): RaftCluster => {
      const cluster = RaftCluster.of(3, 0, { checkQuorum: true, preVote }).campaign(1).settle().heartbeat(1);
      // Its vote requests are still under way when the heartbeat comes at last.
      return cluster.campaign(3).deliver(3, 'heartbeat').deliver(1, 'heartbeat-answer');
    };
    expect(disrupt(false).statuses.map((status) => status.slice(0, 2))).toEqual([
      ['follower', 2],
      ['follower', 1],
      ['electing', 2],
    ]);
    expect(disrupt(true).statuses.map((status) => status.slice(0, 2))).toEqual([
      ['leader', 1],
      ['follower', 1],
      ['follower', 1],
    ]);
  });

  it('and pre-votes, a quorum of candidates can replace a leader that is still reachable', () => {
    const cluster = RaftCluster.of(3, 10, { checkQuorum: true, preVote: true }).campaign(1).settle();
    expect(
      cluster
        .campaign(2)
        .settle()
        .statuses.map((status) => status.slice(0, 2)),
    ).toEqual([
      ['leader', 1],
      ['electing', 1],
      ['follower', 1],
    ]);
    // Replica 2 has not heard from the leader for an election timeout: it lets 3 win.
    expect(cluster.campaign(3).settle().statuses).toEqual([
      ['follower', 2, 12, 12],
      ['follower', 2, 12, 12],
      ['leader', 2, 12, 12],
    ]);
    cluster.campaign(1).settle().campaign(2).settle();
    expect(cluster.statuses).toEqual([
      ['follower', 3, 13, 13],
      ['leader', 3, 13, 13],
      ['follower', 3, 13, 13],
    ]);
  });
});
