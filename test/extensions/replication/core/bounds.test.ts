import { describe, expect, it, vi } from 'vitest';
import { BatchPool } from '../../../../src/extensions/replication/core/log/batch-pool.js';
import { StateTransfer } from '../../../../src/extensions/replication/core/log/state-transfer.js';
import { tally } from '../../../../src/extensions/replication/sim/log/payments.js';
import { countSurvivors } from '../../../garbage.js';
import { signed } from './operations-fixture.js';

describe('a replica that never leads', () => {
  it('holds no batch that was executed', async () => {
    const pool = new BatchPool();
    const held = ['a', 'b', 'c'].map((name) => {
      const pending = pool.add(signed([tally(name)]))!;
      pool.makeReady(pending);
      if (name !== 'a') pool.delete(pending.id);
      return new WeakRef(pending);
    });
    expect(await countSurvivors(held.slice(1))).toBe(0);
    expect(held[0]!.deref()?.state).toBe('ready');
    expect(pool.take()).toHaveLength(1);
  });
});

describe('a transfer among seven replicas', () => {
  const positions = ['0', '1'];
  const TRUE = Uint8Array.of(1);
  const FALSE = Uint8Array.of(0);

  /**
   * Runs a state transfer of at most twelve requests, and reports which replicas were asked and whether the
   * checkpoint was given up.
   */
  function transfer(answer: (source: number) => Uint8Array[] | null) {
    const asked: { to: number; requestId: number }[] = [];
    let givenUp = false;
    const fetching = new StateTransfer(
      0,
      7,
      {
        task() {},
        timer() {},
        suspected() {},
        send: (to, message) => message.type === 'ask' && asked.push({ to, requestId: message.requestId }),
        unavailable() {
          givenUp = true;
        },
      },
      () => 0,
    );
    fetching.begin({ index: 5, root: TRUE, proof: TRUE }, []);
    fetching.onWanted(5, positions);
    for (const { to, requestId } of asked) {
      if (asked.length === 12) break;
      const parts = answer(to);
      fetching.onParts(to, requestId, parts);
      if (parts?.includes(FALSE)) fetching.onInvalidPart(to, positions);
      else if (parts) fetching.onWanted(5, positions);
    }
    return { asked: asked.map(({ to }) => to).join(''), givenUp };
  }

  it('doubles its timeout up to a cap whenever all sources have failed', () => {
    const seconds: number[] = [];
    const timer = (_: string, after: number | null) => seconds.push(after! / 1000);
    const effects = { task() {}, timer, suspected() {}, send() {}, unavailable() {} };
    const fetching = new StateTransfer(0, 7, effects, () => 0);
    fetching.begin({ index: 5, root: TRUE, proof: TRUE }, []);
    fetching.onWanted(5, positions);
    for (let i = 1; i < 48; i++) fetching.tryNextSource();
    expect(seconds).toEqual([5, 10, 20, 40, 80, 160, 320, 320].flatMap((each) => Array(6).fill(each)));
  });

  it.each([
    [2, [5000, 10_000, 20_000]],
    [4, [5000, 5000, 5000]],
  ])('if %i sources deny each checkpoint and the rest are late, waits %j ms', (denying, timeouts) => {
    const effects = { task() {}, timer: vi.fn(), suspected() {}, send: vi.fn(), unavailable() {} };
    const fetching = new StateTransfer(0, 7, effects, () => 0);
    function begin(): number {
      fetching.begin({ index: 5, root: TRUE, proof: TRUE }, []);
      fetching.onWanted(5, positions);
      return effects.timer.mock.lastCall![1];
    }
    for (const timeout of timeouts) {
      expect(begin()).toBe(timeout);
      for (let source = 1; source <= 6; source++)
        if (source > denying) fetching.tryNextSource();
        else fetching.onParts(source, effects.send.mock.lastCall![1].requestId, null);
      expect(fetching.checkpoint).toBeNull();
    }
    fetching.end();
    expect(begin()).toBe(5000);
  });

  it('gives up a checkpoint that is gone, though two Byzantine peers answer with false parts', () => {
    expect(transfer((source) => (source % 3 === 1 ? [FALSE, FALSE] : null))).toEqual({
      asked: '123456',
      givenUp: true,
    });
  });

  it('switches from a source that sends parts one by one to one that sends them all', () => {
    expect(transfer((source) => (source === 1 ? [TRUE] : [TRUE, TRUE])).asked).toBe('122222222222');
  });
});
