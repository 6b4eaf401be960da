import { deepEqual, doesNotThrow, equal, notDeepEqual, ok, throws } from 'node:assert/strict';
import { PeerProgress } from '../../../src/extensions/replication/core/engine/peer-progress.js';
import { TICKS_PER_TIMEOUT } from '../../../src/extensions/replication/core/log/leader-monitor.js';
import { Harness, one } from '../../extensions/replication/core/log/harness.js';
import { executorOn } from '../../extensions/replication/core/operations-fixture.js';

/** A follower at which bank 0 always has a backlog of 40 batches. */
class Backlog {
  readonly harness = new Harness().follow(1);
  #submitted = 0;
  #ordered = 0;

  /** Lets the leader order `batches` of them in every `period` ticks. Returns whether it was found slow. */
  isSlowAt(batches: number, period: number, ticks = 40): boolean {
    const { harness } = this;
    const before = harness.suspicions.length;
    for (let tick = 1; tick <= ticks; tick++) {
      while (this.#submitted < this.#ordered + 40) harness.relay(one(++this.#submitted));
      for (let i = 0; i < batches && tick % period === 0; i++) harness.order(one(++this.#ordered));
      harness.tick();
    }
    return harness.suspicions.length > before;
  }
}

const OTHER_ROOT = new Uint8Array(32).fill(9);

/** Returns a follower that has made checkpoint 1. */
const atCheckpoint = (): Harness => new Harness(executorOn({ interval: 1 })).follow().order(one(1));

function hearRoots(harness: Harness, root: Uint8Array, peers: readonly number[]): Harness {
  for (const peer of peers) harness.hear(peer, { type: 'root', index: 1, root, asks: false });
  return harness;
}

/** Rules of leader-monitor.ts, root-comparison.ts and peer-progress.ts. */
export const MONITORING_RULES: Record<string, () => void> = {
  'a leader below the minimum throughput gets no more time from the batches that it orders'() {
    const backlog = new Backlog();
    ok(backlog.isSlowAt(1, 2));
    const { waiting } = backlog.harness;
    backlog.isSlowAt(1, 2, 10);
    deepEqual(backlog.harness.waiting, waiting);
    backlog.isSlowAt(8, 1, 5);
    notDeepEqual(backlog.harness.waiting, waiting);
  },
  'a leader at the minimum throughput is not slow, however long the backlog is'() {
    ok(!new Backlog().isSlowAt(2, 1, 100));
  },
  'a leader cannot reach the minimum with batches of other banks'() {
    const harness = new Harness().follow().relay(one(1));
    for (let number = 1; number < 60; number += 3)
      harness.order(one(number, 2), one(number + 1, 2), one(number + 2, 2)).tick();
    deepEqual(harness.suspicions, ['2 slow']);
  },
  'a new leader inherits neither debts nor overdue batches'() {
    const backlog = new Backlog();
    ok(backlog.isSlowAt(0, 1));
    equal(backlog.harness.follow(2).tick(3).replica.status.leaderSlowness, 0);
  },
  'the minimum is halved after f + 1 slow leaders, and restored after a good minute'() {
    const backlog = new Backlog();
    const verdicts = [1, 2, 3].map((leader) => {
      backlog.harness.follow(leader);
      return backlog.isSlowAt(1, 1, 60);
    });
    deepEqual(verdicts, [true, true, false]);
    backlog.isSlowAt(2, 1, 125);
    ok(backlog.isSlowAt(1, 1));
  },
  'a replica that is served slowly shows its next batches to the other followers at once'() {
    const harness = new Harness().follow().submit(one(1));
    equal(harness.sentOf('relay').length, 0);
    harness.tick(6).order(one(1)).submit(one(2)).relay(one(1, 1));
    deepEqual(
      harness.sentOf('relay').map(({ to }) => to),
      [1, 3],
    );
  },
  'a slow leader that the others keep is pardoned once it is punctual'() {
    const harness = new Harness().follow().relay(one(1)).tick(30).order(one(1));
    ok(harness.tick(TICKS_PER_TIMEOUT).waiting);
    equal(harness.tick(TICKS_PER_TIMEOUT).waiting, null);
  },
  'a replica that hears from nobody does not blame the leader'() {
    const harness = new Harness().follow().relay(one(1));
    for (let i = 0; i < 40; i++) harness.timer('log/tick');
    deepEqual(harness.suspicions, []);
  },
  'a replica whose own store lags does not blame the leader'() {
    const harness = new Harness().follow().relay(one(1));
    harness.whileStorePaused(() => {
      for (let number = 1; number <= 10; number++) harness.order(one(number));
      deepEqual(harness.tick(40).suspicions, []);
    });
  },
  'a replica stops when no quorum can share its root, after it has told its peers'() {
    const harness = hearRoots(atCheckpoint(), OTHER_ROOT, [1, 3]);
    throws(() => harness.tick(3), {
      code: 'STATE_DIVERGED',
      detail: { code: 'STATE_DIVERGED', index: 1, replicas: [1, 3] },
    });
    equal(harness.sentOf('root').length, 3);
  },
  'roots that arrive before the checkpoint count too'() {
    const harness = hearRoots(new Harness(executorOn({ interval: 1 })).follow(), OTHER_ROOT, [1, 3]);
    throws(() => harness.order(one(1)).tick(3), { code: 'STATE_DIVERGED' });
  },
  'f false roots do not stop a replica, however often they come'() {
    const harness = hearRoots(atCheckpoint(), OTHER_ROOT, [3, 3, 3]);
    doesNotThrow(() => harness.tick(10));
    deepEqual(harness.suspicions, ['3 other-state']);
  },
  'a replica asks for roots until a quorum has its own'() {
    const harness = atCheckpoint();
    const { root } = harness.executor.checkpoints[0]!;
    equal(hearRoots(harness, root, [1]).tick(4).sentOf('root').length, 6);
    equal(hearRoots(harness, root, [2]).tick(9).sentOf('root').length, 6);
    equal(harness.replica.status.waits.checkpoint, 0);
  },
  'a stable checkpoint confirms a root only under an engine that has compared it'() {
    const asked = [1, 0].map((maxByzantine) => {
      const harness = new Harness(executorOn({ interval: 1 }), undefined, maxByzantine)
        .follow()
        .order(one(1));
      const checkpoint = { ...harness.executor.checkpoints[0]!, proof: new Uint8Array(0) };
      return harness.report({ type: 'stable', checkpoint }).tick(2).sentOf('root').length;
    });
    deepEqual(asked, [0, 3]);
  },
  'a request for a root is answered, and an answer is not'() {
    const harness = atCheckpoint();
    for (const asks of [true, false]) harness.hear(1, { type: 'root', index: 1, root: OTHER_ROOT, asks });
    equal(harness.sentOf('root').length, 1);
  },
  'f peers cannot make a replica believe that it lags'() {
    const peers = new PeerProgress(1);
    peers.onReport(3, 1_000_000);
    peers.onReport(1, 7);
    equal(peers.reported, 7);
  },
};
