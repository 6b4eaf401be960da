import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../../../src/crypto/encoding/encoding.js';
import {
  messageCodec,
  type RaftMessage,
} from '../../../../../src/extensions/replication/core/raft/messages.js';
import type { RaftRecord } from '../../../../../src/extensions/replication/core/raft/wal.js';
import { RaftCluster, type RaftSummary } from './cluster.js';

const followers = (size: number, status: RaftSummary): readonly RaftSummary[] =>
  Array.from({ length: size }, () => status);
const entriesOf = (...terms: readonly number[]) =>
  terms.map((term) => ({ term, payload: Uint8Array.of(term) }));
/** Returns a replica's answers to a message from another. */
const answersOf = (
  cluster: RaftCluster,
  id: number,
  from: number,
  message: RaftMessage,
): readonly RaftMessage[] =>
  cluster
    .step(id, { type: 'message', from: from - 1, bytes: encode(messageCodec, message) })
    .send.map(({ bytes }) => decode(messageCodec, bytes));

describe('commitment in Raft, as etcd has published it', () => {
  it('takes a majority, whoever else is silent', () => {
    for (const [size, silent, committed] of [
      [3, [], 2],
      [3, [3], 2],
      [3, [2, 3], 0],
      [4, [2, 3], 0],
      [5, [2, 3], 2],
    ] as const) {
      const cluster = RaftCluster.of(size);
      for (const id of silent) cluster.isolate(id);
      cluster.campaign(1).settle().propose(1).settle();
      expect(cluster.statuses[0]).toEqual(
        committed ? ['leader', 1, committed, committed] : ['electing', 1, 0, 0],
      );
    }
  });

  it('counts only entries of the current term, and commits earlier entries with them', () => {
    const cutOff = (): RaftCluster => {
      const cluster = RaftCluster.of(5).campaign(1).settle().cut(1, 3).cut(1, 4).cut(1, 5);
      cluster.propose(1, 2).settle();
      expect(cluster.statuses[0]).toEqual(['leader', 1, 3, 1]);
      return cluster.heal();
    };
    const held = cutOff();
    held.lost = ({ type }) => type === 'append';
    expect(held.campaign(2).settle().statuses[1]).toEqual(['leader', 2, 4, 1]);
    held.heal().heartbeat(2).settle().propose(2).settle();
    expect(held.statuses[1]).toEqual(['leader', 2, 5, 5]);
    expect(cutOff().campaign(2).settle().statuses[1]).toEqual(['leader', 2, 4, 4]);
  });

  it('commits an old term’s entry through a new one, while the leader of the term in between still has a conflicting entry', () => {
    const cluster = RaftCluster.of(3, 2);
    cluster.lost = ({ type }) => type === 'append';
    cluster.campaign(1).drop(3).settle(1, 2);
    // The next leader's request for a vote reaches the first one late, and its entry nobody.
    cluster.campaign(2).settle(3).settle(2).heal();
    cluster.deliver(1).drop(2).campaign(1).drop(2).settle(1, 3);
    expect(cluster.statuses).toEqual([
      ['leader', 3, 4, 4],
      ['leader', 2, 3, 2],
      ['follower', 3, 4, 4],
    ]);
    expect([1, 2, 3].map((id) => cluster.terms(id))).toEqual([[1, 3], [2], [1, 3]]);
  });

  it('ignores an old leader', () => {
    const cluster = RaftCluster.of(3).campaign(1).settle().campaign(2).settle().campaign(1).settle();
    const old: RaftMessage = {
      type: 'append',
      term: 2,
      previous: { index: 2, term: 2 },
      commit: 3,
      entries: entriesOf(2),
    };
    answersOf(cluster, 1, 2, old);
    cluster.settle().propose(1).settle();
    for (const id of [1, 2, 3]) expect(cluster.terms(id)).toEqual([1, 2, 3, 3]);
  });
});

describe('a follower', () => {
  const records: RaftRecord[] = [
    { type: 'entries', previous: 0, entries: entriesOf(1, 2) },
    { type: 'hard-state', term: 2, vote: null },
  ];
  it.each([
    // previous entry, commit index, entries → last entry, commit index, whether it was taken
    [{ index: 2, term: 3 }, 3, [], 2, 0, false],
    [{ index: 3, term: 3 }, 3, [], 2, 0, false],
    [{ index: 1, term: 1 }, 1, [], 2, 1, true],
    [{ index: 0, term: 0 }, 1, [2], 1, 1, true],
    [{ index: 2, term: 2 }, 3, [2, 2], 4, 3, true],
    [{ index: 2, term: 2 }, 4, [2], 3, 3, true],
    [{ index: 1, term: 1 }, 4, [2], 2, 2, true],
    [{ index: 1, term: 1 }, 3, [], 2, 1, true],
    [{ index: 2, term: 2 }, 3, [], 2, 2, true],
  ] as const)(
    'after %o, committed %i, entries %o: ends at %i, committed %i, %s',
    (previous, commit, terms, last, committed, taken) => {
      const cluster = new RaftCluster([records, [], []]);
      const entries = entriesOf(...terms);
      const [answer] = answersOf(cluster, 1, 2, { type: 'append', term: 2, previous, commit, entries });
      expect(answer!.type).toBe(taken ? 'appended' : 'rejected');
      expect(cluster.statuses[0]).toEqual(['follower', 2, last, committed]);
    },
  );

  it('votes once per term, and only for a candidate whose log is at least as up to date as its own', () => {
    const own: RaftRecord[] = [{ type: 'entries', previous: 0, entries: entriesOf(2, 2) }];
    for (const [index, term, vote, granted] of [
      [0, 0, null, false],
      [0, 2, null, false],
      [0, 3, null, true],
      [1, 1, null, false],
      [1, 2, null, false],
      [1, 3, null, true],
      [2, 1, null, false],
      [2, 2, null, true],
      [3, 2, null, true],
      [3, 2, 1, true],
      [3, 2, 0, false],
      [3, 3, 0, false],
    ] as const) {
      const cluster = new RaftCluster([
        [...own, { type: 'hard-state', term: Math.max(2, term), vote }],
        [],
        [],
      ]);
      const request = {
        type: 'vote',
        term: Math.max(2, term),
        last: { index, term },
      } as const;
      expect(answersOf(cluster, 1, 2, request)).toEqual([
        { type: 'vote-answer', term: request.term, granted },
      ]);
    }
  });

  it('keeps a vote and a term that are on its disk', () => {
    const cluster = RaftCluster.of(3).campaign(1).settle();
    cluster.start(2, cluster.at(2).compact());
    const request = { type: 'vote', term: 1, last: { index: 9, term: 1 } } as const;
    expect(answersOf(cluster, 2, 3, request)).toEqual([{ type: 'vote-answer', term: 1, granted: false }]);
  });
});

describe('a leader', () => {
  /** Figure 7 of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", ten entries later. */
  it('repairs all kinds of diverging follower logs, with at most one probe per term', () => {
    const cluster = RaftCluster.of(7, 10).campaign(1).settle().propose(1, 2).settle();
    const all = [1, 2, 3, 4, 5, 6, 7];
    cluster
      .campaign(2)
      .settle(6)
      .settle(2, 5, 7)
      .propose(2, 2)
      .settle(2, 7)
      .drop(...all);
    cluster
      .campaign(7)
      .settle(1, 2, 3, 4, 5, 6)
      .settle(7)
      .propose(7, 4)
      .settle(7)
      .drop(...all);
    cluster
      .campaign(6)
      .settle(1, 2, 3, 4, 5, 6)
      .propose(6)
      .settle(1, 2, 4, 5, 6)
      .propose(6, 2)
      .drop(...all);
    cluster
      .campaign(5)
      .settle(1, 2, 4, 5)
      .propose(5)
      .settle(1, 2, 4, 5)
      .drop(...all);
    cluster
      .campaign(4)
      .settle(1, 2, 4, 5)
      .propose(4)
      .settle(1, 2, 4)
      .propose(4)
      .settle(1, 4)
      .propose(4)
      .drop(...all);
    cluster
      .campaign(5)
      .settle(1, 3, 6, 7)
      .settle(5)
      .propose(5, 3)
      .drop(...all);
    expect(all.map((id) => cluster.terms(id))).toEqual([
      [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
      [1, 1, 1, 4, 4, 5, 5, 6, 6],
      [1, 1, 1, 4],
      [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
      [1, 1, 1, 4, 4, 5, 5, 6, 7, 7, 7, 7],
      [1, 1, 1, 4, 4, 4, 4],
      [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ]);
    cluster.campaign(1).settle(2, 3, 4, 5, 6, 7).settle(1);
    expect(cluster.statuses[0]).toEqual(['leader', 8, 21, 18]);
    let questions = 0;
    cluster.lost = ({ type }) => {
      if (type === 'rejected') questions++;
      return false;
    };
    const committed = [2, 3, 4, 5, 6, 7].map((id) => {
      cluster.settle(1, id);
      return [cluster.at(1).status.committed, cluster.at(id).status.committed];
    });
    expect(committed).toEqual([
      [18, 18],
      [18, 18],
      [21, 21],
      [21, 21],
      [21, 21],
      [21, 21],
    ]);
    expect(questions).toBe(5);
    for (const id of all) expect(cluster.terms(id)).toEqual([1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8]);
    expect(cluster.settle().statuses).toEqual([
      ['leader', 8, 21, 21],
      ...followers(6, ['follower', 8, 21, 21]),
    ]);
  });

  it('sends no more than its in-flight window, and recovers by a heartbeat if all of it was lost', () => {
    const cluster = RaftCluster.of(3, 10, { inflight: 3 }).campaign(1).settle().propose(1, 3);
    const isFull = (): readonly boolean[] => [1, 2].map((replica) => cluster.at(1).progress(replica)!.isFull);
    expect(isFull()).toEqual([true, true]);
    cluster.settle(1, 2).drop(3).propose(1, 3);
    expect(isFull()).toEqual([true, true]);
    cluster.settle(1, 2);
    expect(cluster.progress(1)).toEqual([
      ['replicate', 17],
      ['replicate', 11],
    ]);
    expect(cluster.mail).toEqual([]);
    expect(cluster.heartbeat(1).settle().statuses).toEqual([
      ['leader', 1, 17, 17],
      ...followers(2, ['follower', 1, 17, 17]),
    ]);
    expect(cluster.progress(1)).toEqual([
      ['replicate', 17],
      ['replicate', 17],
    ]);
  });

  it('tells a follower that missed it how far the log is committed, one heartbeat later', () => {
    const cluster = RaftCluster.of(3, 10).campaign(1).settle().propose(1, 2).deliver(2).deliver(3);
    cluster.mail = cluster.mail.filter(({ from }) => from !== 3);
    cluster.settle(1, 2).drop(3);
    expect(cluster.statuses.map(([, , , committed]) => committed)).toEqual([13, 13, 11]);
    cluster.heartbeat(1).deliver(3);
    expect(cluster.statuses[2]![3]).toBe(11);
    expect(cluster.settle(1, 3).statuses[2]).toEqual(['follower', 1, 13, 13]);
  });

  it('gives a slow follower a snapshot after compaction, and what came later', () => {
    const cluster = RaftCluster.of(3, 10, { inflight: 2 }).campaign(1).settle().propose(1, 3).settle();
    cluster.propose(1, 4).settle(1, 2).drop(3).compact(1, 17);
    expect(cluster.terms(1)).toEqual([1]);
    cluster.heartbeat(1).settle();
    expect(cluster.statuses).toEqual([['leader', 1, 18, 18], ...followers(2, ['follower', 1, 18, 18])]);
    expect(cluster.progress(1)).toEqual([
      ['replicate', 18],
      ['replicate', 18],
    ]);
    expect(cluster.applied(3)).toBe(18);
  });

  it('goes on after a snapshot as soon as the follower has it, with nothing new to send', () => {
    const cluster = RaftCluster.of(3, 10).isolate(3).campaign(1).settle().compact(1, 11).heal().start(3, []);
    cluster.heartbeat(1).deliver(3);
    cluster.restores = false;
    cluster.settle(1).settle(3);
    expect(cluster.progress(1)[1]).toEqual(['snapshot', 0]);
    expect(cluster.restore(3).settle().progress(1)[1]).toEqual(['replicate', 11]);
    expect(cluster.statuses[2]).toEqual(['follower', 1, 11, 11]);
  });

  it('goes on from a snapshot that is older than its last checkpoint, if it has the entries after it', () => {
    const start = (index: number): RaftRecord => ({
      type: 'checkpoint',
      last: { index, term: 1 },
      root: new Uint8Array(32),
    });
    const cluster = new RaftCluster([[start(10)], [start(10)], [start(5)]], { kept: 1e6 });
    cluster.restores = false;
    cluster.campaign(1).settle(3).settle(1, 2).compact(1, 11).settle();
    expect(cluster.progress(1)[1]).toEqual(['snapshot', 0]);
    cluster.propose(1).settle().compact(1, 12).restore(3).settle(1);
    expect(cluster.progress(1)[1]).toEqual(['replicate', 11]);
    expect(cluster.settle().statuses[2]).toEqual(['follower', 1, 12, 12]);
  });

  it('sends no snapshot to a follower that was not heard', () => {
    const cluster = RaftCluster.of(3, 10).isolate(3).campaign(1).settle().compact(1, 11).heal();
    cluster.propose(1);
    expect(cluster.mail.map(({ to }) => to)).toEqual([2]);
  });
});
