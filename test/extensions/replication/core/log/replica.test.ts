import { describe, expect, it } from 'vitest';
import { Replica } from '../../../../../src/extensions/replication/core/log/replica.js';
import { decodeEntry, encodeEntry } from '../../../../../src/extensions/replication/core/operations/entry.js';
import type { Executor } from '../../../../../src/extensions/replication/core/operations/executor.js';
import {
  BATCH_WINDOW,
  type SignedBatch,
} from '../../../../../src/extensions/replication/core/operations/operation.js';
import { MemoryStore } from '../../../../../src/extensions/replication/core/state/store.js';
import {
  PAYMENT_MACHINE,
  payment,
  tally,
} from '../../../../../src/extensions/replication/sim/log/payments.js';
import { AUTHENTICATORS, CONSORTIUM, entry, executorOn, signed } from '../operations-fixture.js';
import { ScriptedEngine } from '../scripted-engine.js';
import { Harness, many, one } from './harness.js';

describe('a replica that leads', () => {
  it('proposes at once when idle, and only full entries while another is in flight', () => {
    const harness = new Harness().submit(one(1));
    const sizes = () => harness.engine.proposed.map((payload) => decodeEntry(payload).length);
    expect([sizes(), harness.answers]).toEqual([[1], ['executed']]);
    harness.engine.commits = false;
    harness.engine.status = { ...harness.engine.status, last: 2 };
    harness.submit(one(2), one(3));
    expect(sizes()).toEqual([1]);
    harness.submit(many(4, 60), many(5, 60));
    expect(sizes()).toEqual([1, 3]);
    expect(harness.replica.status.pending).toEqual({ batches: 4, ready: 60, entries: 0 });
    harness.engine.commit(harness.engine.proposed[1]!);
    harness.timer('engine');
    expect(sizes()).toEqual([1, 3, 1]);
  });

  it('proposes batches without operations too, and no more of them than an entry holds', () => {
    expect(new Harness().submit(signed([])).answers).toEqual(['executed']);
    const empty = Array.from({ length: 120 }, (_, i) => signed([], { bank: i % 2, number: 1 + (i >> 1) }));
    const harness = new Harness();
    harness.engine.status = { ...harness.engine.status, last: 1 };
    const { engine } = harness.submit(...empty);
    expect(engine.proposed.map((payload) => decodeEntry(payload).length)).toEqual([
      100,
      ...Array(20).fill(1),
    ]);
  });

  it('waits for a batch that another replica relays, unless its bank did not sign it', () => {
    const harness = new Harness().hear(1, {
      type: 'relay',
      batch: { ...one(1), signature: new Uint8Array(64) },
    });
    harness.engine.commits = false;
    expect(harness.waiting).toBeUndefined();
    expect(harness.hear(1, { type: 'relay', batch: one(1) }).waiting).toBeInstanceOf(Uint8Array);
  });

  it('takes from each bank in turn, so that none waits for another to be done', () => {
    const harness = new Harness();
    harness.engine.status = { ...harness.engine.status, accepts: false };
    for (let number = 1; number <= 30; number++) harness.submit(one(number, 1));
    harness.submit(one(1, 3), one(1, 0));
    harness.engine.status = { ...harness.engine.status, accepts: true };
    harness.timer('engine');
    const banks = decodeEntry(harness.engine.proposed[0]!).map(({ batch }) => batch.bank);
    expect(banks.slice(0, 4)).toEqual([0, 1, 3, 1]);
  });

  it('does not propose what was executed before', () => {
    const harness = new Harness().submit(one(1)).submit(one(1));
    expect(harness.engine.proposed).toHaveLength(1);
    expect(harness.pending).toBe(0);
  });

  it('proposes again what it proposed in a view that is over', () => {
    const harness = new Harness();
    harness.engine.commits = false;
    harness.submit(one(1));
    expect(harness.engine.proposed).toHaveLength(1);
    harness.engine.says({ type: 'leader', view: 2, leader: 0 });
    harness.timer('engine');
    expect(harness.engine.proposed).toHaveLength(2);
  });

  it('proposes no more while its store is far behind', () => {
    const engine = new ScriptedEngine();
    const rules = { machine: PAYMENT_MACHINE, roles: null, authenticator: AUTHENTICATORS[0]! };
    const fixed = { index: 0, replicas: 4, log: [], random: () => 0 };
    const replica = new Replica({ ...fixed, ...rules, executor: executorOn(), engine });
    replica.step({ type: 'start' });
    for (let number = 1; number <= 50; number++) {
      // Nothing is executed: the tasks have no answers but those that say that a batch is new.
      replica.step({ type: 'submit', batch: one(number) });
      const found = { type: 'found', bank: 0, number, result: null, last: 0 } as const;
      replica.step({ type: 'answer', answer: found });
      for (let i = 0; i < 3; i++) engine.commit(new Uint8Array(0));
      replica.step({ type: 'timer', id: 'engine' });
    }
    expect(engine.proposed.length).toBeLessThan(30);
    expect(replica.status.pending.ready).toBeGreaterThan(20);
  });
});

describe('a replica that follows', () => {
  const following = (leader: number | null = 2): Harness => {
    const harness = new Harness();
    harness.engine.follows(leader);
    return harness.timer('engine');
  };

  it('passes a batch on to the leader, and waits', () => {
    const harness = following().submit(one(1));
    expect(harness.sent).toEqual([{ to: 2, message: { type: 'forward', batches: [one(1)] } }]);
    expect(harness.waiting).toBeInstanceOf(Uint8Array);
    harness.engine.commit(encodeEntry([one(1)]));
    harness.timer('engine');
    expect(harness.waiting).toBeNull();
    expect(harness.answers).toEqual(['executed']);
  });

  it('holds pending batches while there is no leader, and forwards them all to a new one', () => {
    const harness = following(null).submit(one(1), one(2));
    expect(harness.sent).toEqual([]);
    harness.engine.follows(3);
    harness.timer('engine');
    expect(harness.sent).toEqual(
      [one(1), one(2)].map((each) => ({ to: 3, message: { type: 'forward', batches: [each] } })),
    );
  });

  it('drops batches from peers that mistake it for the leader', () => {
    const harness = following().hear(1, { type: 'forward', batches: [one(1)] });
    expect(harness.replica.status.pending.batches).toBe(0);
  });
});

describe('a batch that is offered for ordering', () => {
  const accepts = (harness: Harness, ...batches: readonly SignedBatch[]): boolean =>
    harness.engine.options.accept(encodeEntry(batches));

  it('must be signed by its bank, authorised and well-formed', () => {
    const harness = new Harness();
    const forged = { ...one(1), signature: one(2).signature };
    const cases: readonly (readonly [SignedBatch, string])[] = [
      [forged, 'not-signed'],
      [signed([{ ...tally('x'), schema: 9 }]), 'unknown-schema'],
      [signed([{ ...tally('x'), kind: 'toString' }]), 'unknown-schema'],
      [signed([{ ...tally('x'), access: 'auditor' }]), 'denied-access'],
      [signed([payment({ from: 'a', to: 'b', amount: 0 })]), 'invalid'],
      [signed([{ ...tally('x'), payload: Uint8Array.of(9) }]), 'invalid'],
    ];
    for (const [batch, code] of cases) {
      expect(accepts(harness, batch), code).toBe(false);
      expect(harness.submit(batch).answers.at(-1)).toBe(code);
    }
    expect(accepts(harness, one(1), one(2))).toBe(true);
    expect(accepts(harness, one(1), one(1))).toBe(false);
    expect(accepts(harness, many(1, 60), many(2, 60))).toBe(false);
    for (const bytes of [
      new Uint8Array(3),
      encodeEntry([one(1)]).subarray(1),
      encodeEntry([one(1)]).with(4, 99),
    ])
      expect(harness.engine.options.accept(bytes)).toBe(false);
  });

  it('is no more than a window ahead, so that one bank cannot give each replica other batches to wait for', () => {
    const harness = new Harness();
    harness.engine.commits = false;
    harness.submit(one(BATCH_WINDOW), one(BATCH_WINDOW + 1));
    expect(harness.replica.status.pending.batches).toBe(1);
  });

  it('is refused without an exception if it cannot be decoded', () => {
    const harness = new Harness();
    for (const bytes of [new Uint8Array(0), Uint8Array.of(1), Uint8Array.of(1, 9, 9), Uint8Array.of(7)]) {
      harness.step({ type: 'message', from: 1, bytes });
    }
    const codes = harness.output.filter(({ type }) => type === 'refused');
    expect(codes.length).toBe(4);
  });
});

describe('a replica that is behind', () => {
  /** Another replica's executor with a checkpoint of many keys. */
  const ahead = (): Executor => {
    const executor = executorOn({ store: new MemoryStore(), interval: 50, consortium: CONSORTIUM });
    const operations = Array.from({ length: 50 }, (_, i) => tally(`key ${i}`));
    entry(executor, signed(operations));
    return executor;
  };

  /** The replica is told that it is behind; the others answer with what `alter` makes of their parts. */
  function fetch(
    alter: (from: number, parts: readonly Uint8Array[]) => readonly Uint8Array[] | null,
  ): Harness {
    const source = ahead();
    const checkpoint = { ...source.checkpoints[0]!, proof: new Uint8Array(0) };
    const harness = new Harness();
    harness.engine.follows(1);
    harness.engine.says({ type: 'behind', checkpoint, sources: [2] });
    harness.timer('engine');
    for (let next = harness.sent.shift(); next; next = harness.sent.shift()) {
      const { to, message } = next;
      if (!('type' in message) || message.type !== 'ask') continue;
      const { requestId, index, positions } = message;
      const answer = source.perform({ type: 'read', to: 0, requestId, index, positions });
      const parts = answer.type === 'read' && answer.parts ? alter(to, answer.parts) : null;
      // The network delivers it twice: that is no second answer.
      for (let copy = 0; copy < 2; copy++) harness.hear(to, { type: 'parts', requestId, parts });
    }
    return harness;
  }

  it('gets the state from those that have it, and tells its engine', () => {
    const harness = fetch((_, parts) => parts);
    expect(harness.engine.heard.at(-1)!.type).toBe('restored');
    expect(harness.replica.status).toMatchObject({ applied: 1, fetching: null });
    expect(harness.executor.get('tally/key 49')).toEqual(ahead().get('tally/key 49'));
  });

  it('finds out who sends a false part, and goes on with another', () => {
    const harness = fetch((from, parts) => (from === 2 ? parts.with(-1, Uint8Array.of(1, 2, 3)) : parts));
    expect(harness.suspicions).toEqual(['2 false-state']);
    expect(harness.replica.status.applied).toBe(1);
  });

  it('tells its engine when nobody has the state any more', () => {
    const harness = fetch(() => null);
    expect(harness.engine.heard.map(({ type }) => type)).toContain('unavailable');
    expect(harness.replica.status).toMatchObject({ applied: 0, fetching: null });
  });
});
