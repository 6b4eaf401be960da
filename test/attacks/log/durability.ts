import { deepEqual, equal, ok } from 'node:assert/strict';
import { fromHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { decode, u53 } from '../../../src/crypto/encoding/encoding.js';
import { decodeAudit } from '../../../src/extensions/replication/core/operations/audit.js';
import {
  CHECKPOINT_ENTRIES,
  CHECKPOINT_INTERVAL,
} from '../../../src/extensions/replication/core/operations/executor.js';
import { completeOperation } from '../../../src/extensions/replication/core/operations/operation.js';
import type { StateMachine } from '../../../src/extensions/replication/core/operations/state-machine.js';
import { ENGINE_NAMES } from '../../../src/extensions/replication/core/setup.js';
import { tally } from '../../../src/extensions/replication/sim/log/payments.js';
import { HostCluster } from '../../extensions/replication/core/host-cluster.js';
import { executorOn } from '../../extensions/replication/core/operations-fixture.js';

/** Submits operations one at a time, each when the one before is answered, and stops at the last answer. */
function countUp(cluster: HostCluster, at: number, operations: number): void {
  let answered = 0;
  cluster.onOutput = (_, { type }) => {
    if (type === 'answered' && ++answered < operations) cluster.submit(at, { operations: [tally('x')] });
  };
  cluster.submit(at, { operations: [tally('x')] });
  cluster.run(() => answered === operations);
  equal(answered, operations, 'an operation waits for a timer');
}

/** Returns the counter of {@link countUp} at each replica. */
const counters = ({ members }: HostCluster): (number | null)[] =>
  members.map(({ host }) => {
    const value = host.executor.get('tally/x');
    return value && decode(u53, value);
  });

const KEYS = 30_000;
const text = new TextDecoder();
const PUT_MACHINE: StateMachine = {
  kinds: { put: [1] },
  execute: ({ payload }, state) => void state.set(text.decode(payload.slice(0, 12)), payload.slice(12)),
};

/** Submits batches of 100 together. Each operation has 44 bytes, and writes a new value under a scattered key. */
function putBatches(cluster: HostCluster, from: number, to: number): void {
  for (let batch = from; batch < to; batch++) {
    const operations = Array.from({ length: 100 }, (_, i) => {
      const count = 100 * batch + i;
      const key = String((count * 7919) % KEYS).padStart(12, '0');
      return completeOperation({ kind: 'put', payload: utf8(key + String(count).padStart(32, '0')) });
    });
    cluster.submit(cluster.leader, { operations, atomic: false });
  }
  cluster.run();
}

/** The cost of operations in syncs, timers and bytes, and the rules that make so few syncs safe. */
export const DURABILITY_RULES: Record<string, () => void> = {
  'one operation at a time waits for no timer, and takes at most three syncs at any replica'() {
    const operations = CHECKPOINT_ENTRIES + 10;
    for (const engine of ENGINE_NAMES)
      for (const role of ['leader', 'follower'] as const) {
        const cluster = new HostCluster(engine);
        const at = cluster[role];
        const syncs = cluster.count('syncs', () => countUp(cluster, at, operations));
        ok(cluster.members.every(({ host }) => host.status.stable > 0));
        ok(Math.max(...syncs) <= 3 * operations, `${engine}, at the ${role}: ${syncs}`);
        // Each voting phase takes one sync, and the checkpoint one. Only a submitting follower needs more.
        const usual = (engine === 'raft' ? 1 : 2) * operations + 1;
        for (const [index, count] of syncs.entries())
          ok(count <= usual || (index === at && role === 'follower'), `${engine}, at the ${role}: ${syncs}`);
      }
  },
  'every voting phase of an operation takes a sync'() {
    for (const engine of ENGINE_NAMES) {
      const cluster = new HostCluster(engine);
      cluster.submit(cluster.leader, { operations: [tally('x')] });
      const syncs = cluster.count('syncs', () => cluster.run());
      // A replica that is late may cast both of its votes in one step, but not all can.
      ok(
        syncs.every((count) => count >= 1),
        `${engine}: ${syncs}`,
      );
      ok(engine === 'raft' || syncs.includes(2), `${engine}: ${syncs}`);
    }
  },
  'batches that arrive together share one block and its two syncs'() {
    const cluster = new HostCluster('linear', PUT_MACHINE);
    deepEqual(
      cluster.count('syncs', () => putBatches(cluster, 0, 16)),
      [2, 2, 2, 2],
    );
    equal(cluster.members[3]!.host.status.applied, 16);
  },
  'an operation of 44 bytes on one of 30,000 keys hands the store at most 350 bytes'() {
    const cluster = new HostCluster('linear', PUT_MACHINE);
    const putAll = (first: number, operations: number): void => {
      for (let batch = first / 100; batch < (first + operations) / 100; batch += 20)
        putBatches(cluster, batch, batch + 20);
    };
    putAll(0, KEYS);
    const written = cluster.count('written', () => putAll(KEYS, CHECKPOINT_INTERVAL));
    equal(cluster.members[3]!.host.status.stable, (KEYS + CHECKPOINT_INTERVAL) / 100);
    // SQLite writes each page twice, and fills pages only partly, which must stay within 1,500 bytes.
    ok(Math.max(...written) / CHECKPOINT_INTERVAL <= 350, `${written}`);
  },
  'a killed replica has its whole state again after its first step'() {
    for (const engine of ENGINE_NAMES) {
      const cluster = new HostCluster(engine);
      const at = cluster.follower;
      countUp(cluster, at, 3);
      cluster.start(at);
      equal(counters(cluster)[at], 3, engine);
    }
  },
  'an answered operation survives a power failure at all replicas, and is executed once'() {
    for (const engine of ENGINE_NAMES)
      for (const role of ['leader', 'follower'] as const) {
        const cluster = new HostCluster(engine);
        countUp(cluster, cluster[role], 3);
        for (const { store } of cluster.members) store.losePower(1);
        for (const index of cluster.members.keys()) cluster.start(index);
        ok(
          counters(cluster).some((count) => count !== 3),
          `${engine} has lost nothing, so this shows nothing`,
        );
        cluster.wait(30_000);
        deepEqual(counters(cluster), [3, 3, 3, 3], engine);
      }
  },
  'a checkpoint is durable before the engine hears of it'() {
    const cluster = new HostCluster('linear');
    countUp(cluster, cluster.leader, CHECKPOINT_ENTRIES);
    const stored: number[] = [];
    cluster.onOutput = (index, output) => {
      if (output.type !== 'performed' || output.answer.type !== 'flushed') return;
      const { store } = cluster.members[index]!;
      store.losePower(1);
      stored.push(executorOn({ store }).applied);
    };
    cluster.run(() => stored.length === 4);
    deepEqual(stored, Array(4).fill(CHECKPOINT_ENTRIES));
  },
  'a restarted replica syncs the log that it has read before it acts on it'() {
    const cluster = new HostCluster('linear');
    const { leader, follower } = cluster;
    const member = cluster.members[follower]!;
    cluster.submit(leader, { operations: [tally('x')] });
    cluster.run(() => member.inbox.length > 0);
    // The process writes its vote, and is killed before the sync. Its successor finds the vote and sends it.
    member.completesSync = false;
    cluster.step(follower);
    member.completesSync = true;
    const { length } = member.store.log('replica').entries;
    cluster.start(follower);
    member.store.losePower(1);
    equal(member.store.log('replica').entries.length, length);
  },
  'a checkpoint on request lets an audit export reach the latest operation'() {
    for (const engine of ENGINE_NAMES) {
      const cluster = new HostCluster(engine);
      const { host, inbox } = cluster.members[cluster.follower]!;
      countUp(cluster, cluster.follower, 2);
      const exported: number[] = [];
      cluster.onOutput = (_, { type }) => {
        if (type !== 'answered') return;
        const batches = host.exportAudit(0).records.flatMap((record) => decodeAudit(fromHex(record)).batches);
        exported.push(batches.flatMap(({ operations }) => operations).length);
      };
      inbox.push({ type: 'checkpoint', ticket: 100 }, { type: 'checkpoint', ticket: 101 });
      cluster.run();
      // Another request finds nothing new, and so costs nothing.
      inbox.push({ type: 'checkpoint', ticket: 102 });
      deepEqual(
        cluster.count('written', () => cluster.run()),
        [0, 0, 0, 0],
      );
      deepEqual(exported, [2, 2, 2], engine);
    }
  },
};
