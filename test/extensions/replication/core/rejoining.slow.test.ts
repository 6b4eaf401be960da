import { describe, expect, it } from 'vitest';
import { FirstStart } from '../../../../src/extensions/replication/core/hosted/first-start.js';
import {
  HostedReplica,
  type HostedReplicaOptions,
} from '../../../../src/extensions/replication/core/hosted/hosted-replica.js';
import { raft } from '../../../../src/extensions/replication/core/raft/raft.js';
import { MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { PAYMENT_MACHINE } from '../../../../src/extensions/replication/sim/log/payments.js';
import { rejoiningAttacks } from '../../../attacks/rejoining.js';
import { simulatedAuthenticators } from '../../../campaign/replication/authenticators.js';
import { codeOf } from '../../../code-of.js';

describe('every answered payment is made once, and the replica votes again, after', () => {
  it.each(Object.entries(rejoiningAttacks()))('%s', (_, attack) => {
    expect(attack()).toEqual([]);
  });
});

describe('the option log', () => {
  const open = (store: MemoryStore, log: HostedReplicaOptions['log'], replicas = 3): HostedReplica =>
    new HostedReplica({
      index: 0,
      replicas,
      engine: raft(),
      authenticator: simulatedAuthenticators(replicas)[0]!,
      consortium: new Uint8Array(32),
      machine: PAYMENT_MACHINE,
      roles: null,
      random: () => 0.5,
      store,
      log,
    });

  it('must fit the store', () => {
    const store = new MemoryStore();
    expect(codeOf(() => open(store, 'existing'))).toBe('REPLICA_LOG_UNEXPECTED');
    open(store, 'new').step([{ type: 'start' }]);
    expect(codeOf(() => open(store, 'new'))).toBe('REPLICA_LOG_UNEXPECTED');
    expect(open(store, 'existing').status.abstains).toBe(false);
  });

  it('cannot be lost if the others are no quorum', () => {
    expect(() => open(new MemoryStore(), 'lost', 2)).toThrow('could never rejoin');
  });

  it('is remembered as lost even if the replica dies before its first step', () => {
    const store = new MemoryStore();
    open(store, 'lost');
    expect(open(store, 'existing').status.abstains).toBe(true);
  });

  it('leaves the store empty while the replica asks its peers', () => {
    const store = new MemoryStore();
    const replica = open(store, undefined);
    replica.step([{ type: 'start' }]);
    expect(replica.status.abstains).toBe(true);
    expect(store.log('replica').entries).toEqual([]);
  });
});

describe('a replica with an empty store', () => {
  const UNKNOWN = Uint8Array.of(3, 2);
  const KNOWN = Uint8Array.of(3, 3);

  function asking(replicas = 4, quorum = 3) {
    const started: string[] = [];
    const firstStart = new FirstStart({ index: 0, replicas, quorum }, true, {
      send() {},
      timer() {},
      hasCommitted: () => false,
      start: (log) => started.push(log),
    });
    return { firstStart, started };
  }

  it.each([
    [KNOWN, UNKNOWN, 'new'],
    [UNKNOWN, KNOWN, 'lost'],
  ])('does not take the word of one peer, however often it speaks', (lie, truth, log) => {
    const { firstStart, started } = asking();
    for (let i = 0; i < 3; i++) firstStart.intercept(1, lie);
    firstStart.intercept(2, truth);
    expect(started).toEqual([]);
    firstStart.intercept(3, truth);
    expect(started).toEqual([log]);
  });

  it.each([
    [5, 4],
    [8, 6],
  ])('starts once all of %i replicas have answered, however their answers are split', (replicas, quorum) => {
    for (let known = 0; known < replicas; known++) {
      const { firstStart, started } = asking(replicas, quorum);
      for (let peer = 1; peer < replicas; peer++) firstStart.intercept(peer, peer <= known ? KNOWN : UNKNOWN);
      expect(started).toEqual([known > replicas - quorum ? 'lost' : 'new']);
    }
  });

  it('holds at most a mebibyte of each peer until it starts', () => {
    const { firstStart } = asking();
    const isHeld = (from: number): boolean => !firstStart.intercept(from, new Uint8Array(400_000));
    expect([1, 1, 1, 2].map(isHeld)).toEqual([true, true, false, true]);
  });
});
