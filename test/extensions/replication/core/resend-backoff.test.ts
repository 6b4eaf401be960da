import { describe, expect, it } from 'vitest';
import { ResendBackoff } from '../../../../src/extensions/replication/core/engine/resend-backoff.js';
import { Cluster as LinearCluster } from './linear/cluster.js';
import { Cluster as PbftCluster } from './pbft/cluster.js';
import { RaftCluster } from './raft/cluster.js';

const payload = new Uint8Array(2000).fill(1);
const TICKS = 60;
/** The messages that one peer may send another in that time: at ticks 0, 2, 6, 14 and 30. */
const SENDS = 5;

describe('the backoff for copies', () => {
  it('doubles its pause up to a cap', () => {
    const backoff = new ResendBackoff();
    const sentAt: number[] = [];
    for (let now = 0; now < 130; now++) {
      if (backoff.permits(1, 'a', 512)) sentAt.push(now);
      backoff.tick();
    }
    expect(sentAt).toEqual([0, 2, 6, 14, 30, 62, 94, 126]);
  });

  it('does not hold back another peer, another subject or a small message', () => {
    const backoff = new ResendBackoff();
    backoff.permits(1, 'a', 512);
    expect(backoff.permits(2, 'a', 512)).toBe(true);
    expect(backoff.permits(1, 'b', 512)).toBe(true);
    expect(backoff.permits(1, 'a', 511)).toBe(true);
  });
});

describe('a replica that asks but receives nothing gets few copies, and catches up later', () => {
  it.each([
    ['blocks', [3], SENDS],
    ['proposal', [2, 3], 1 + SENDS],
  ])('linear: %s', (type, deaf, sends) => {
    const cluster = new LinearCluster();
    cluster.lost = ({ to }) => deaf.includes(to);
    cluster.all({ type: 'propose', payload }, [0]);
    cluster.beat(TICKS);
    const sent = cluster.sent.filter(
      ({ from, to, message }) => from === 0 && to === 3 && message.type === type,
    );
    expect(sent.length).toBe(sends);
    cluster.lost = () => false;
    cluster.beat(32);
    expect(cluster.status('committed')).toEqual([1, 1, 1, 1]);
  });

  it.each(['payload', 'certificate'])('PBFT: %s', (type) => {
    const cluster = new PbftCluster();
    cluster.isolate(3);
    cluster.propose(0, payload, Uint8Array.of(2), Uint8Array.of(3));
    cluster.loses = ({ message }) => message.type === 'payload';
    cluster.tick(TICKS);
    const copies = new Map<string, number>();
    for (const sent of cluster.sent) {
      const { message } = sent;
      if (message.type !== type || (message.type === 'payload' && message.index > 1)) continue;
      const key = JSON.stringify(sent);
      copies.set(key, (copies.get(key) ?? 0) + 1);
    }
    expect(Math.max(...copies.values())).toBe(SENDS);
    cluster.heal();
    cluster.tick(32);
    expect(cluster.orders[3]).toBe('123');
  });

  it('Raft: the entries of a probe', () => {
    const cluster = RaftCluster.of(3).isolate(3).campaign(1).settle();
    cluster.step(1, { type: 'propose', payload });
    let sends = 0;
    cluster.settle().heal().lost = (message, _, to) => {
      if (to !== 3 || message.type !== 'append') return false;
      if (message.entries.length > 0) sends++;
      return true;
    };
    for (let i = 0; i < TICKS; i++) cluster.heartbeat(1).settle();
    expect(sends).toBe(SENDS);
    cluster.heal().heartbeat(1).settle();
    expect(cluster.applied(3)).toBe(2);
  });
});
