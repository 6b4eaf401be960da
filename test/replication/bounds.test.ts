import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { Pool } from '../../src/replication/log/pool.js';
import { Transfer } from '../../src/replication/log/transfer.js';
import { tally } from '../../src/sim/replication/ledger.js';
import { signed } from './operations-fixture.js';

describe('a replica that never leads', () => {
  it('holds no batch that was executed', async () => {
    const pool = new Pool();
    const held = ['a', 'b', 'c'].map((name) => {
      const pending = pool.add(signed([tally(name)]))!;
      pool.makeReady(pending);
      if (name !== 'a') pool.delete(pending.id);
      return new WeakRef(pending);
    });
    await setImmediate();
    setFlagsFromString('--expose-gc');
    runInNewContext('gc')();
    expect(held.map((each) => each.deref()?.state)).toEqual(['ready', undefined, undefined]);
    expect(pool.take()).toHaveLength(1);
  });
});

describe('a transfer among seven replicas', () => {
  const places = ['0', '1'];
  const [TRUE, FALSE] = [Uint8Array.of(1), Uint8Array.of(0)];

  /** Who is asked, twelve times at most, and whether the checkpoint is given up. */
  function transfer(answer: (source: number) => Uint8Array[] | null) {
    const asked: { to: number; question: number }[] = [];
    let givenUp = false;
    const fetching = new Transfer(
      0,
      7,
      {
        task() {},
        timer() {},
        suspected() {},
        send: (to, message) => message.type === 'ask' && asked.push({ to, question: message.question }),
        unavailable() {
          givenUp = true;
        },
      },
      () => 0,
    );
    fetching.begin({ index: 5, root: TRUE, proof: TRUE }, []);
    fetching.want(5, places);
    for (const { to, question } of asked) {
      if (asked.length === 12) break;
      const parts = answer(to);
      fetching.take(to, question, parts);
      if (parts?.includes(FALSE)) fetching.refute(to, places);
      else if (parts) fetching.want(5, places);
    }
    return { asked: asked.map(({ to }) => to).join(''), givenUp };
  }

  it('gives up a checkpoint that is gone, though two liars answer with false parts', () => {
    expect(transfer((source) => (source % 3 === 1 ? [FALSE, FALSE] : null))).toEqual({
      asked: '123456',
      givenUp: true,
    });
  });

  it('leaves a source that gives true parts one by one, and stays with one that gives all', () => {
    expect(transfer((source) => (source === 1 ? [TRUE] : [TRUE, TRUE])).asked).toBe('122222222222');
  });
});
