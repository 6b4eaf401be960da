import { deepEqual, equal, match, notEqual, ok, throws } from 'node:assert/strict';
import { decode, u53 } from '../../../src/crypto/encoding/encoding.js';
import type { ConcordatError } from '../../../src/errors/error.js';
import type { Submission } from '../../../src/extensions/replication/core/client/submission.js';
import { decodeAudit } from '../../../src/extensions/replication/core/operations/audit.js';
import {
  BATCH_WINDOW,
  MAX_OPERATION,
} from '../../../src/extensions/replication/core/operations/operation.js';
import { MemoryStore } from '../../../src/extensions/replication/core/state/store.js';
import { PAYMENT_MACHINE, payment, tally } from '../../../src/extensions/replication/sim/log/payments.js';
import { type Call, Cluster, Disk } from '../../extensions/replication/core/hosted/cluster.js';
import {
  entry,
  executorOn,
  outcomesOf,
  signed,
  storedAudit,
} from '../../extensions/replication/core/operations-fixture.js';
import { range } from './admission.js';

const ENGINES = ['raft', 'pbft', 'linear'];
const ROLLED_BACK = 'REPLICA_ROLLED_BACK';

/** Returns a submission that increments a counter. */
const add = (name: string, idempotencyKey?: string): Submission => ({
  operations: [tally(name)],
  idempotencyKey,
});
/** Returns a submission that needs a batch of its own, and increments the counter once. */
const alone = (name: string, idempotencyKey?: string): Submission => ({
  operations: [tally(name), tally('padding')],
  idempotencyKey,
});
const pay = (amount: number) => payment({ from: 'a', to: 'b', amount });

/** Returns how often a counter was incremented, according to one replica. */
function count({ hosts }: Cluster, name: string, index = 0): number {
  const value = hosts[index]!.executor.get(`tally/${name}`);
  return value ? decode(u53, value) : 0;
}

/** Describes the end of a call: the type of each outcome, an error code, or `waits`. */
const endOf = ({ outcomes, error }: Call): string =>
  outcomes?.map(({ type }) => type).join() ?? error?.code ?? 'waits';
const referenceOf = ({ error }: Call): string => (error as { key: string }).key;
const batchesOf = (cluster: Cluster, bank: number): number =>
  cluster.hosts[0]!.executor.records.lastNumber(bank);
const codesOf = ({ failures }: Cluster): string[] =>
  failures.map((failure) => (failure as ConcordatError).code);

/** Returns a cluster, one of its followers, and that follower's backup from before `later` more batches. */
function withBackup(engine: string, later: number, interval = 1000) {
  const cluster = new Cluster(engine, { interval });
  const bank = cluster.follower;
  cluster.submit(bank, add('x'));
  const backup = cluster.run(100).disks[bank]!.copy();
  for (let i = 0; i < later; i++) {
    cluster.submit(bank, add('x', `later-${i}`));
    cluster.run(100);
  }
  return { cluster, bank, backup };
}

/** Rules of client.ts, batcher.ts, bank-records.ts and hosted-replica.ts. */
export const SUBMISSION_RULES: Record<string, () => void> = {
  'a key gives its first outcomes again, even after every replica has restarted'() {
    const cluster = new Cluster('raft');
    const submission = { operations: [pay(60)], idempotencyKey: 'k' };
    const [first] = cluster.submit(1, submission);
    cluster.run(100);
    for (const index of range(0, 3)) cluster.close(index).open(index);
    const [again] = cluster.run(5000).submit(1, submission);
    equal(endOf(first!), 'done');
    deepEqual(again, first);
    deepEqual(cluster.hosts[1]!.outcomeOf('k'), { status: 'executed', outcomes: first!.outcomes });
    equal(batchesOf(cluster.run(100), 1), 1);
  },
  'a key that failed keeps failing, although the operations could succeed now'() {
    const cluster = new Cluster('raft');
    const submission = { operations: [pay(150)], idempotencyKey: 'k' };
    cluster.submit(1, submission, { operations: [payment({ from: 'c', to: 'a', amount: 90 })] });
    equal(endOf(cluster.run(100).submit(1, submission)[0]!), 'failed');
  },
  'a key is refused for other operations, whether it is pending or executed'() {
    const cluster = new Cluster('raft');
    const calls = cluster.submit(1, alone('x', 'k'), alone('y', 'k'), alone('x', 'k'));
    calls.push(...cluster.run(100).submit(1, alone('y', 'k'), { ...alone('x', 'k'), atomic: false }));
    const reused = 'IDEMPOTENCY_KEY_REUSED';
    deepEqual(calls.map(endOf), ['done,done', reused, 'done,done', reused, reused]);
    deepEqual([count(cluster, 'x'), count(cluster, 'y'), batchesOf(cluster, 1)], [1, 0, 1]);
  },
  'each bank has its own keys'() {
    const cluster = new Cluster('raft');
    for (const bank of [1, 2]) {
      cluster.submit(bank, add('x', 'k'));
      cluster.run(100);
    }
    equal(count(cluster, 'x'), 2);
    equal(cluster.hosts[3]!.outcomeOf('k').status, 'unknown');
  },
  'a key that is ordered twice is executed once, and the rest of its batch is not affected'() {
    const store = new MemoryStore();
    const executor = executorOn({ store, interval: 1 });
    const keys = [{ key: 'k', from: 1, to: 2 }];
    const operations = [tally('other'), pay(60), tally('other')];
    const batches = [1, 2].map((number) => signed(operations, { number, keys, atomic: false }));
    const { results } = entry(executor, ...batches);
    deepEqual(outcomesOf(results[1]!), ['done', 'denied: idempotency-key-used', 'done']);
    deepEqual(executor.records.keyRecord(0, 'k')?.outcomes, [results[0]!.outcomes![1]]);
    equal(decodeAudit(storedAudit(store)[0]!).batches[1]!.operations[1]!.outcome, 'denied');
  },
  'a replica that is behind answers a repeated key from its first execution'() {
    const { cluster, bank } = withBackup('raft', 0);
    cluster.submit(bank, add('y', 'k'), add('z', 'other'));
    // The batch has left, and the replica loses its disk before that is executed.
    cluster.open(bank, new Disk(), { log: 'lost' });
    const calls = cluster.submit(bank, add('y', 'k'), add('y', 'other'));
    cluster.run(30_000);
    deepEqual(calls.map(endOf), ['done', 'IDEMPOTENCY_KEY_REUSED']);
    equal(count(cluster, 'y'), 1);
  },
  'a key is kept for its retention, and then makes room'() {
    const executor = executorOn({ keyRetention: 5 });
    const known = (): number[] =>
      range(1, 20).filter((number) => executor.records.keyRecord(0, `k${number}`));
    for (const number of range(1, 20)) {
      const keys = [{ key: `k${number}`, from: 0, to: 2 }];
      entry(executor, signed([tally('x'), tally('x')], { number, keys }));
      deepEqual(known(), range(Math.max(1, number - 2), number));
    }
    // Neither operations without keys nor those of another bank use up the retention.
    entry(
      executor,
      signed(
        range(1, 50).map(() => tally('x')),
        { number: 21 },
      ),
    );
    entry(
      executor,
      signed(
        range(1, 50).map(() => tally('x')),
        { bank: 1, keys: [{ key: 'k', from: 0, to: 50 }] },
      ),
    );
    deepEqual(known(), [18, 19, 20]);
  },
  'a batch whose keys overlap, repeat, or split an atomic batch is malformed'() {
    const span = (key: string, from: number, to: number) => ({ key, from, to });
    for (const [atomic, ...keys] of [
      [false, span('a', 0, 2), span('b', 1, 2)],
      [false, span('a', 0, 1), span('a', 1, 2)],
      [false, span('a', 1, 1)],
      [false, span('a', 0, 3)],
      [false, span('#a', 0, 1)],
      [true, span('a', 0, 1)],
    ] as const)
      throws(() => signed([tally('x'), tally('y')], { atomic, keys }), { code: /^ENCODING_/ });
  },
  'single operations share batches, with or without keys, and each gets its own outcome'() {
    const cluster = new Cluster('raft');
    const submissionOf = (i: number) => ({
      operations: [pay(1)],
      idempotencyKey: i % 2 ? `k${i}` : undefined,
    });
    const calls = range(1, 204).flatMap((i) => cluster.submit(1, submissionOf(i)));
    cluster.run(1000);
    // Four batches leave at once, and the other submissions fill two.
    equal(batchesOf(cluster, 1), 6);
    const balances = calls.map(({ outcomes }) =>
      outcomes!.map((each) => each.type === 'done' && decode(u53, each.value)),
    );
    deepEqual(
      balances,
      range(1, 204).map((i) => [i <= 100 && 100 - i]),
    );
  },
  'submissions that arrive together cost one write'() {
    const cluster = new Cluster('raft');
    const disk = cluster.disks[cluster.follower]!;
    const before = disk.logWrites;
    cluster.submit(cluster.follower, ...range(1, 20).map(() => alone('x')));
    equal(disk.logWrites - before, 1);
  },
  'a malformed or inadmissible submission is refused alone, and nothing is signed for it'() {
    const cluster = new Cluster('raft');
    const large = { ...tally('x'), payload: new Uint8Array(MAX_OPERATION) };
    const calls = cluster.submit(
      1,
      { operations: [] },
      { operations: range(0, 100).map(() => tally('x')) },
      { operations: [large, large] },
      { operations: [pay(0)] },
      add('x'),
      ...['', '#1', 'a b', 'é', 'k'.repeat(129)].map((key) => add('x', key)),
    );
    cluster.run(100);
    deepEqual(calls.map(endOf), [
      ...Array(3).fill('SUBMISSION_TOO_LARGE'),
      'SUBMISSION_REFUSED',
      'done',
      ...Array(5).fill('IDEMPOTENCY_KEY_INVALID'),
    ]);
    throws(() => cluster.hosts[1]!.outcomeOf('#nothing'), { code: 'IDEMPOTENCY_KEY_INVALID' });
  },
  'large submissions with long keys are split over batches that fit'() {
    const cluster = new Cluster('raft', { machine: { kinds: { tally: [1] }, execute: () => undefined } });
    const operations = [{ ...tally('x'), payload: new Uint8Array(1250) }];
    const calls = cluster.submit(
      1,
      ...range(1, 100).map((i) => ({ operations, idempotencyKey: `${i}`.padEnd(128, 'k') })),
    );
    cluster.run(100);
    deepEqual(new Set(calls.map(endOf)), new Set(['done']));
  },
  'no more than a window of batches is signed, and no more than another is queued'() {
    const cluster = new Cluster('raft');
    const bank = cluster.follower;
    cluster.isolated.add(bank);
    const calls = range(1, 2 * BATCH_WINDOW + 1).flatMap(() => cluster.submit(bank, alone('x')));
    cluster.close(bank);
    deepEqual(calls.map(endOf), [
      ...Array(BATCH_WINDOW).fill('SUBMISSION_UNKNOWN'),
      ...Array(BATCH_WINDOW).fill('REPLICA_STOPPED'),
      'SUBMISSION_REFUSED',
    ]);
  },
  'after a stop, each error says truly whether the operations may still run, and outcomeOf finds them'() {
    for (const engine of ENGINES) {
      const cluster = new Cluster(engine);
      const bank = cluster.follower;
      const calls = range(0, 99).flatMap((i) =>
        cluster.submit(bank, alone(`${i}`, i % 2 ? `k${i}` : undefined)),
      );
      cluster.isolated.add(bank);
      cluster.close(bank).open(bank);
      const statusOf = (call: Call) => cluster.hosts[bank]!.outcomeOf(referenceOf(call)).status;
      const signedCalls = calls.filter((call) => endOf(call) === 'SUBMISSION_UNKNOWN');
      deepEqual(signedCalls.map(statusOf), Array(BATCH_WINDOW).fill('pending'));
      cluster.isolated.clear();
      cluster.run(20_000);
      deepEqual(signedCalls.map(statusOf), Array(BATCH_WINDOW).fill('executed'));
      for (const [i, call] of calls.entries())
        equal(count(cluster, `${i}`), endOf(call) === 'REPLICA_STOPPED' ? 0 : 1);
      equal(cluster.hosts[bank]!.outcomeOf('k99').status, 'unknown');
    }
  },
  'a reference finds only its own operations, and only in its own batch'() {
    const cluster = new Cluster('raft');
    const bank = cluster.follower;
    const calls = cluster.submit(bank, { operations: [pay(200)] }, add('x'));
    cluster.close(bank).open(bank).run(5000);
    const lookUp = (key: string) => cluster.hosts[bank]!.outcomeOf(key);
    deepEqual(
      calls.map((call) => endOf(lookUp(referenceOf(call)) as Call)),
      ['failed', 'done'],
    );
    equal(lookUp(referenceOf(calls[0]!).replace(/\.\w{16}/, `.${'0'.repeat(16)}`)).status, 'unknown');
  },
  'a batch that is no longer admissible is withdrawn, and does not block later ones'() {
    const cluster = new Cluster('raft');
    const bank = cluster.follower;
    cluster.isolated.add(bank);
    cluster.submit(bank, { operations: [pay(1)], idempotencyKey: 'k' });
    cluster.close(bank).open(bank, undefined, { machine: { ...PAYMENT_MACHINE, kinds: { tally: [1] } } });
    cluster.isolated.clear();
    const calls = cluster.submit(bank, { operations: [pay(1)], idempotencyKey: 'k' });
    for (let i = 0; i < BATCH_WINDOW; i++) calls.push(...cluster.submit(bank, alone('x')));
    cluster.run(10_000);
    deepEqual(calls.map(endOf), ['SUBMISSION_REFUSED', ...Array(BATCH_WINDOW).fill('done,done')]);
  },
  'a replica on an undeclared backup never acknowledges an earlier batch as its own, and stops'() {
    for (const engine of ENGINES) {
      const { cluster, bank, backup } = withBackup(engine, 0);
      cluster.submit(bank, add('x'));
      // The same operations get the same number again, so only the incarnation tells the two batches apart.
      cluster.run(100).open(bank, backup, { log: 'existing' });
      const [call] = cluster.submit(bank, add('x'));
      cluster.run(100).submit((bank + 1) % 4, add('y'));
      cluster.run(30_000);
      deepEqual(
        [endOf(call!), count(cluster, 'x'), ...codesOf(cluster)],
        ['SUBMISSION_UNKNOWN', 2, ROLLED_BACK],
      );
      match((cluster.failures[0] as Error).message, /restart it with log: 'lost'/);
    }
  },
  'a replica stops on a batch of its bank that is newer than its log, in an entry or in a transferred state'() {
    for (const interval of [1000, 1]) {
      const cluster = new Cluster('raft', { interval });
      const bank = cluster.follower;
      // The replica misses everything, so that no engine can tell that it was rolled back.
      const backup = cluster.disks[bank]!.copy();
      cluster.submit(bank, add('x'));
      cluster.run(0).isolated.add(bank);
      for (let i = 0; i < 5; i++) cluster.run(100).submit((bank + 1) % 4, add('y'));
      cluster.run(100).isolated.clear();
      cluster.open(bank, backup).run(10_000);
      deepEqual(codesOf(cluster), [ROLLED_BACK]);
      match((cluster.failures[0] as Error).message, /batch 1 /);
    }
  },
  'after a declared loss a bank continues above its numbers, and its keys still hold'() {
    for (const engine of ENGINES)
      for (const isEmpty of [false, true]) {
        const { cluster, bank, backup } = withBackup(engine, 3, 2);
        cluster.open(bank, isEmpty ? new Disk() : backup, { log: 'lost' });
        const calls = cluster.submit(bank, add('x'), add('x', 'later-2'), add('x', 'fresh'));
        cluster.run(30_000);
        deepEqual([...calls.map(endOf), ...codesOf(cluster)], ['done', 'done', 'done']);
        deepEqual([count(cluster, 'x'), count(cluster, 'x', bank)], [6, 6]);
      }
  },
  'a batch from before the loss may take a number at any later time, and ours is then signed again'() {
    const { cluster, bank, backup } = withBackup('raft', 0);
    cluster.open(bank, backup, { log: 'lost' }).run(30_000);
    // The loss is remembered across an ordinary restart.
    cluster.close(bank).open(bank).run(5000);
    const leader = cluster.hosts.findIndex(({ status }) => status.role === 'leader');
    const deliverOld = (number: number): void =>
      cluster.forward(leader, signed([tally('old')], { bank, number }));
    deliverOld(batchesOf(cluster, bank) + 1);
    const [call] = cluster.submit(bank, add('new'), add('keyed', 'k'));
    cluster.run(5000);
    deliverOld(batchesOf(cluster, bank) + 5);
    cluster.run(100).close(bank).open(bank).run(10_000);
    deepEqual(
      [endOf(call!), count(cluster, 'old'), count(cluster, 'new'), ...codesOf(cluster)],
      ['done', 2, 1],
    );
    // The lost log cannot have had a batch that is more than a window ahead.
    deliverOld(batchesOf(cluster, bank) + BATCH_WINDOW);
    deepEqual(codesOf(cluster.run(1000)), [ROLLED_BACK]);
  },
  'compaction keeps the unanswered batches and the highest number'() {
    const cluster = new Cluster('raft', { interval: 1 });
    const bank = cluster.follower;
    cluster.submit(bank, add('x'));
    cluster.run(100).close(bank).open(bank).run(5000);
    // The bank's own messages are lost, while the entries of another bank make it compact its log.
    cluster.muted.add(bank);
    cluster.submit(bank, add('x'));
    cluster.submit((bank + 1) % 4, add('y'));
    equal(count(cluster.run(100), 'y', bank), 1);
    cluster.muted.clear();
    cluster.close(bank).open(bank).run(5000);
    deepEqual([count(cluster, 'x'), ...codesOf(cluster)], [2]);
  },
  'a replica whose write or sync fails sends nothing, and stops'() {
    for (const failing of ['write', 'sync'] as const) {
      const cluster = new Cluster('raft');
      const bank = cluster.follower;
      cluster.disks[bank]!.failing = failing;
      const calls = cluster.submit(bank, add('x'));
      calls.push(...cluster.run(5000).submit(bank, add('x')));
      deepEqual(calls.map(endOf), ['SUBMISSION_UNKNOWN', 'REPLICA_STOPPED']);
      deepEqual([count(cluster, 'x'), cluster.failures.length], [0, 1]);
    }
  },
  'one replica that loses power after any of its messages knows everything that it has sent'() {
    for (const engine of ENGINES)
      for (const role of ['leader', 'follower']) {
        let hasCrashed = true;
        for (let fatal = 1; hasCrashed; fatal++) {
          const cluster = new Cluster(engine);
          const bank = role === 'leader' ? cluster.hosts[0]!.status.leader! : cluster.follower;
          let sends = 0;
          hasCrashed = false;
          cluster.onStep = (index, sent) => {
            if (index !== bank || sent === 0 || ++sends !== fatal) return;
            hasCrashed = true;
            const before = cluster.hosts[bank]!.status;
            cluster.open(bank, cluster.disks[bank]!.copy('synced'));
            const after = cluster.hosts[bank]!.status;
            notEqual(cluster.hosts[bank]!.outcomeOf('k').status, 'unknown');
            ok(after.view >= before.view && after.last >= before.last, `${engine} ${role} forgot an entry`);
          };
          cluster.submit(bank, add('x', 'k'));
          cluster.run(20).onStep = () => {};
          const [retry] = cluster.submit(bank, add('x', 'k'));
          cluster.run(10_000);
          deepEqual([endOf(retry!), count(cluster, 'x'), ...codesOf(cluster)], ['done', 1]);
          ok(hasCrashed || fatal > 1);
        }
      }
  },
};
