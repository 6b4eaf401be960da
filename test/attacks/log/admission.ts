import { deepEqual, equal, notDeepEqual, ok } from 'node:assert/strict';
import { MAX_FORGERIES } from '../../../src/extensions/replication/core/engine/allowances.js';
import { MAX_MESSAGE, MAX_PAYLOAD } from '../../../src/extensions/replication/core/engine/engine.js';
import { BatchPool } from '../../../src/extensions/replication/core/log/batch-pool.js';
import { TICKS_PER_TIMEOUT } from '../../../src/extensions/replication/core/log/leader-monitor.js';
import { frameLogMessage } from '../../../src/extensions/replication/core/log/messages.js';
import { refusalOf } from '../../../src/extensions/replication/core/operations/admission.js';
import { encodeEntry } from '../../../src/extensions/replication/core/operations/entry.js';
import {
  BATCH_WINDOW,
  MAX_OPERATION,
  type SignedBatch,
  signBatch,
} from '../../../src/extensions/replication/core/operations/operation.js';
import { PAYMENT_MACHINE, payment, tally } from '../../../src/extensions/replication/sim/log/payments.js';
import { Harness, many, one } from '../../extensions/replication/core/log/harness.js';
import { entry, executorOn, signed } from '../../extensions/replication/core/operations-fixture.js';

/** Returns the numbers from `first` to `last`. */
export const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

const unsigned = (batch: SignedBatch): SignedBatch => ({ ...batch, signature: new Uint8Array(64) });
/** Returns another body for the same bank and number, under the signature of `real`. */
const swapped = (real: SignedBatch): SignedBatch =>
  signBatch({ ...real.batch, operations: [tally('thief')] }, { sign: () => real.signature });
const accepts = (harness: Harness, ...batches: SignedBatch[]): boolean =>
  harness.engine.options.accept(encodeEntry(batches));

/** Returns a leader whose engine takes no proposals, so that its pool only fills. */
function stuckLeader(): Harness {
  const harness = new Harness();
  harness.engine.status = { ...harness.engine.status, accepts: false };
  return harness;
}

/** Rules of request-admission.ts, batch-pool.ts, batch-windows.ts and operations/admission.ts. */
export const ADMISSION_RULES: Record<string, () => void> = {
  'a known signature does not vouch for another body'() {
    const harness = new Harness().follow().relay(one(1, 1));
    ok(!accepts(harness, swapped(one(1, 1))));
  },
  'a known body does not vouch for another signature'() {
    const harness = new Harness().follow().relay(one(1, 1));
    ok(!accepts(harness, unsigned(one(1, 1))));
  },
  'a batch that was verified on arrival is not verified again in an entry'() {
    const harness = new Harness().follow().relay(one(1, 1));
    ok(accepts(harness, one(1, 1)));
    equal(harness.verifications, 1);
  },
  'an entry is readable, has each batch once, and has at most 100 operations'() {
    const harness = new Harness();
    ok(!harness.engine.options.accept(Uint8Array.of(1, 2, 3)));
    ok(!accepts(harness, one(1), one(1)));
    ok(!accepts(harness, many(1, 60), many(2, 60)));
  },
  'a batch needs a known bank, a known schema, permission, validity and a signature'() {
    const options = {
      replicas: 3,
      machine: PAYMENT_MACHINE,
      roles: null,
      authenticator: { verify: () => false },
    };
    const batches = [
      one(1, 3),
      signed([{ ...tally('x'), schema: 9 }]),
      signed([{ ...tally('x'), kind: 'toString' }]),
      signed([{ ...tally('x'), access: 'auditor' }]),
      signed([payment({ from: 'a', to: 'b', amount: 0 })]),
      signed([{ ...tally('x'), payload: Uint8Array.of(9) }]),
      one(1),
    ];
    deepEqual(
      batches.map((batch) => refusalOf(batch, options)),
      [
        'unknown-bank',
        'unknown-schema',
        'unknown-schema',
        'denied-access',
        'invalid',
        'invalid',
        'not-signed',
      ],
    );
  },
  'a leader checks a forwarded batch'() {
    const harness = stuckLeader().hear(1, { type: 'forward', batches: [unsigned(one(1)), one(2)] });
    equal(harness.pending, 1);
  },
  'a follower ignores forwarded batches'() {
    equal(new Harness().follow().hear(1, { type: 'forward', batches: [one(1)] }).pending, 0);
  },
  'a submission that only names a pending batch is refused'() {
    const harness = stuckLeader().submit(one(1), swapped(one(1)));
    deepEqual(harness.answers, ['not-signed']);
  },
  'a batch that arrives twice is pooled once'() {
    const harness = stuckLeader().submit(one(1), one(1)).relay(one(1));
    equal(harness.replica.status.pending.ready, 1);
  },
  'a relay that names a pending batch draws nothing'() {
    const harness = new Harness().follow().relay(many(1, 100));
    for (let i = 0; i < 20; i++) harness.relay(unsigned(signed([])), many(1, 100));
    equal(harness.sent.length, 1);
    equal(harness.verifications, 1);
  },
  'a relay outside the window, or of an executed batch, costs no verification and no lookup'() {
    const harness = new Harness()
      .follow()
      .relay(one(1))
      .order(one(1))
      .order(one(BATCH_WINDOW + 5))
      .order(one(9));
    const tasks = harness.tasks.length;
    harness.relay(one(1), one(5), one(9), one(BATCH_WINDOW + 5), one(2 * BATCH_WINDOW + 6));
    equal(harness.verifications, 1);
    equal(harness.tasks.length, tasks);
  },
  'a peer that forges signatures is ignored until the next tick'() {
    const harness = new Harness().follow();
    for (let i = 0; i < 50; i++) harness.relay(unsigned(one(1)));
    equal(harness.verifications, MAX_FORGERIES);
    equal(harness.hear(1, { type: 'relay', batch: one(1) }).pending, 1);
    equal(harness.tick().relay(one(2)).pending, 2);
  },
  'a number above the window is not pooled'() {
    const harness = stuckLeader().submit(one(BATCH_WINDOW + 1), one(BATCH_WINDOW), one(BATCH_WINDOW + 2));
    equal(harness.pending, 1);
  },
  'an unused number below the window is never executed'() {
    const executor = executorOn();
    entry(executor, one(BATCH_WINDOW + 2));
    const statuses = entry(executor, one(1), one(3)).results.map(({ status }) => status);
    deepEqual(statuses, ['expired', 'executed']);
  },
  'a leader has room for every number that a follower admits'() {
    const harness = stuckLeader().order(one(4 * BATCH_WINDOW));
    harness.relay(...range(1, 6 * BATCH_WINDOW).map((number) => one(number)));
    // The window has 128 numbers, of which one is used.
    equal(harness.pending, 2 * BATCH_WINDOW - 1);
  },
  'a follower stops waiting for batches that a jump of the window has made expire'() {
    const harness = new Harness().follow().relay(one(1), one(2), one(BATCH_WINDOW));
    equal(harness.order(one(BATCH_WINDOW + 1)).pending, 2);
    equal(harness.order(one(2 ** 40)).pending, 0);
    equal(harness.waiting, null);
  },
  'a follower stops waiting when another body is executed under the same number'() {
    const harness = new Harness().follow().relay(one(1));
    equal(harness.order(signed([tally('other')])).waiting, null);
  },
  'a batch that was executed before a restart is not pooled again'() {
    const executor = executorOn();
    entry(executor, one(1), one(2));
    const harness = new Harness(executor).follow().relay(one(2), one(1));
    equal(harness.pending, 0);
    deepEqual(harness.sent, []);
  },
  'a bank has a quota while the store has not answered, and gets it back'() {
    const harness = stuckLeader();
    harness.whileStorePaused(() => {
      harness.submit(...range(1001, 1001 + 2 * BATCH_WINDOW).map((number) => one(number)));
      equal(harness.pending, 2 * BATCH_WINDOW);
      equal(harness.relay(one(1, 1)).pending, 2 * BATCH_WINDOW + 1);
    });
    equal(harness.submit(one(1)).pending, 2);
  },
  'a batch is not proposed before the store has answered, even after a change of leader'() {
    const harness = stuckLeader();
    harness.whileStorePaused(() => {
      harness.submit(one(1)).report({ type: 'leader', view: 2, leader: 0 });
      equal(harness.replica.status.pending.ready, 0);
    });
    harness.step({ type: 'answer', answer: { type: 'found', bank: 0, number: 1, result: null, last: 0 } });
    equal(harness.replica.status.pending.ready, 1);
    equal(harness.order(one(1)).replica.status.pending.ready, 0);
  },
  'a new view gets the batches that were proposed or forwarded in the old one'() {
    const harness = new Harness();
    harness.engine.commits = false;
    harness.submit(many(1, 100)).report({ type: 'leader', view: 2, leader: 0 });
    equal(harness.engine.proposed.length, 2);
    equal(harness.follow(3).sentOf('forward')[0]?.to, 3);
  },
  'a follower forwards a batch again before the engine can time out, however long it has waited'() {
    const harness = new Harness().follow().relay(one(1));
    for (let timeouts = 0; timeouts < 5; timeouts++) {
      const before = harness.sentOf('forward').length;
      const resent = harness.tick(TICKS_PER_TIMEOUT - 1).sentOf('forward').length - before;
      ok(resent >= 1 && resent <= 3, `${resent} forwards`);
    }
  },
  'a follower does not resend the queue of a bank that is being served'() {
    const harness = new Harness().follow().relay(...range(1, 40).map((number) => one(number)));
    for (let number = 1; number < 40; number += 2) harness.order(one(number), one(number + 1)).tick();
    equal(harness.sentOf('forward').length, 40);
  },
  'any new batch of the waiting bank counts as progress, and nothing else does'() {
    const harness = new Harness().follow().relay(one(60));
    const first = harness.waiting;
    notDeepEqual(harness.order(one(1)).waiting, first);
    const second = harness.waiting;
    deepEqual(harness.order(one(1, 1)).order(one(1)).waiting, second);
  },
  'an entry takes from each bank in turn, and never exceeds its limits'() {
    const take = (batches: SignedBatch[]): SignedBatch[] => {
      const pool = new BatchPool();
      for (const batch of batches) pool.makeReady(pool.add(batch)!);
      return pool.take();
    };
    const banks = take([one(1), one(2), one(1, 1)]).map(({ batch }) => batch.bank);
    deepEqual(banks, [0, 1, 0]);
    equal(take([many(1, 60), many(2, 60)]).length, 1);
    equal(take(range(1, 120).map((number) => signed([], { number }))).length, 100);
    ok(encodeEntry(take(largeBatches(20))).length <= MAX_PAYLOAD);
  },
  'forwarded batches are split into messages that a link carries'() {
    const empty = range(0, 119).map((i) => signed([], { bank: 1 + (i % 2), number: 1 + (i >> 1) }));
    const machine = { kinds: { tally: [1] }, execute: () => undefined };
    const harness = new Harness(executorOn(), machine).follow(null).submit(...largeBatches(64), ...empty);
    const messages = harness.follow().sentOf('forward');
    equal(messages.flatMap(({ batches }) => batches).length, 184);
    for (const { batches } of messages)
      ok(frameLogMessage({ type: 'forward', batches }).length <= MAX_MESSAGE);
  },
};

/** Returns batches of bank 0 with one operation of the maximum size. */
const largeBatches = (count: number): SignedBatch[] =>
  range(1, count).map((number) =>
    signed([{ ...tally('x'), payload: new Uint8Array(MAX_OPERATION) }], { number }),
  );
