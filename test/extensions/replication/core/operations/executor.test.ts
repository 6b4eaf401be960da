import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Role } from '../../../../../src/consortium/manifest/roles.js';
import { toHex } from '../../../../../src/crypto/encoding/bytes.js';
import { decode, u53 } from '../../../../../src/crypto/encoding/encoding.js';
import {
  decodeAudit,
  emptyAudit,
  verifyAudit,
} from '../../../../../src/extensions/replication/core/operations/audit.js';
import {
  CHECKPOINT_BYTES,
  CHECKPOINT_ENTRIES,
  type Executor,
  type ExecutorOptions,
} from '../../../../../src/extensions/replication/core/operations/executor.js';
import {
  BATCH_WINDOW,
  type Operation,
} from '../../../../../src/extensions/replication/core/operations/operation.js';
import { executeBatch } from '../../../../../src/extensions/replication/core/operations/outcome.js';
import {
  failOperation,
  type StateAccess,
  type StateMachine,
  type StateReader,
} from '../../../../../src/extensions/replication/core/operations/state-machine.js';
import { MemoryStore } from '../../../../../src/extensions/replication/core/state/store.js';
import {
  PAYMENT_MACHINE,
  payment,
  tally,
} from '../../../../../src/extensions/replication/sim/log/payments.js';
import { codeOf } from '../../../../code-of.js';
import { CONSORTIUM, entry, executorOn, outcomesOf, signed, storedAudit } from '../operations-fixture.js';

const numberAt = (executor: Executor, key: string): number | null => {
  const value = executor.get(key);
  return value && decode(u53, value);
};
const pay = (from: string, to: string, amount: number) => payment({ from, to, amount });

describe('the executor', () => {
  it('executes an atomic batch completely or not at all, and reports which operation failed', () => {
    const executor = executorOn();
    const { results } = entry(executor, signed([pay('a', 'b', 60), pay('a', 'c', 60), tally('x')]));
    expect(outcomesOf(results[0]!)).toEqual([
      'rolled-back: overdrawn',
      'failed: overdrawn',
      'rolled-back: overdrawn',
    ]);
    expect(['account/a', 'account/b', 'account/c', 'tally/x'].map((key) => numberAt(executor, key))).toEqual([
      null,
      null,
      null,
      null,
    ]);
  });

  it('executes the operations of a non-atomic batch independently', () => {
    const executor = executorOn();
    const batch = signed([pay('a', 'b', 60), pay('a', 'c', 60), tally('x')], { atomic: false });
    expect(outcomesOf(entry(executor, batch).results[0]!)).toEqual(['done', 'failed: overdrawn', 'done']);
    expect([numberAt(executor, 'account/a'), numberAt(executor, 'account/c')]).toEqual([40, null]);
  });

  it('rolls back a batch that breaks an invariant of the state, and keeps the entry’s other batches', () => {
    const machine: StateMachine = {
      ...PAYMENT_MACHINE,
      kinds: { ...PAYMENT_MACHINE.kinds, gift: [1] },
      execute: (operation, state, bank) => {
        if (operation.kind !== 'gift') return PAYMENT_MACHINE.execute(operation, state, bank);
        state.set('account/a', state.get('account/b') ?? new Uint8Array(8));
        return undefined;
      },
    };
    const executor = executorOn({ machine });
    const gift = { ...tally('x'), kind: 'gift' };
    const { results } = entry(
      executor,
      signed([tally('y')]),
      signed([tally('z'), gift], { bank: 1 }),
      signed([gift], { bank: 2, atomic: false }),
    );
    expect(results.map(outcomesOf)).toEqual([
      ['done'],
      ['rolled-back: money was made', 'rolled-back: money was made'],
      ['failed: money was made'],
    ]);
    expect([
      numberAt(executor, 'tally/y'),
      numberAt(executor, 'tally/z'),
      numberAt(executor, 'account/a'),
    ]).toEqual([1, null, null]);
  });

  it('executes a batch once however often it is ordered, and gives repeats the original result', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 2 * BATCH_WINDOW }), { maxLength: 60 }), (numbers) => {
        const executor = executorOn();
        const done = new Set<number>();
        for (const number of numbers) {
          const [result] = entry(executor, signed([tally(`${number}`)], { number })).results;
          // A result is kept until its slot is reused. An unused number expires when it leaves the window.
          const later = done.has(number)
            ? done.has(number + BATCH_WINDOW)
            : number <= Math.max(0, ...done) - BATCH_WINDOW;
          expect(result!.status).toBe(later ? 'expired' : done.has(number) ? 'repeated' : 'executed');
          expect(outcomesOf(result!)).toEqual(later ? null : ['done']);
          if (!later) done.add(number);
        }
        for (const number of done) expect(numberAt(executor, `tally/${number}`)).toBe(1);
      }),
      { numRuns: 15 },
    );
  });

  it('writes to its store only at checkpoints, and falls back to the last one when the store fails', () => {
    const store = new MemoryStore();
    const executor = executorOn({ store, interval: 2 });
    const count = (number: number) => entry(executor, signed([tally('x')], { number }));
    count(1);
    count(2);
    const head = executor.auditHead;
    const transact = store.transact.bind(store);
    store.transact = () => {
      throw new Error('disk full');
    };
    count(3);
    expect([executor.applied, numberAt(executor, 'tally/x')]).toEqual([3, 3]);
    expect(executor.auditHead).not.toEqual(head);
    expect(() => count(4)).toThrow('disk full');
    expect([executor.applied, numberAt(executor, 'tally/x'), executor.auditHead]).toEqual([2, 2, head]);
    store.transact = transact;
    count(3);
    count(4);
    expect([executorOn({ store }).applied, numberAt(executorOn({ store }), 'tally/x')]).toEqual([4, 4]);
  });

  it('reaches the same checkpoints by replay after a restart as without one', () => {
    const store = new MemoryStore();
    const batchOf = (number: number) => signed([tally(`${number % 3}`)], { number });
    const steadyStore = new MemoryStore();
    const steady = executorOn({ store: steadyStore, interval: 5 });
    const roots = Array.from({ length: 10 }, (_, i) => entry(steady, batchOf(i + 1)).root);
    for (const last of [3, 7, 9, 10]) {
      const executor = executorOn({ store, interval: 5 });
      expect(executor.applied).toBe(last <= 7 ? 0 : 5);
      for (let index = executor.applied + 1; index <= last; index++)
        expect(entry(executor, batchOf(index)).root).toEqual(roots[index - 1]);
    }
    expect(storedAudit(store)).toEqual(storedAudit(steadyStore));
  });

  it('stops at an entry that it cannot execute as the others do, and changes nothing', () => {
    const executor = executorOn();
    const perform = (index: number, payload: Uint8Array): string =>
      codeOf(() => executor.perform({ type: 'execute', index, payload }));
    expect(perform(2, new Uint8Array(0))).toBe('ENTRY_OUT_OF_ORDER');
    expect(perform(1, Uint8Array.of(1, 2, 3))).toBe('ENTRY_UNREADABLE');
    for (const unknown of [{ schema: 2 }, { kind: 'constructor' }])
      expect(codeOf(() => entry(executor, signed([{ ...tally('x'), ...unknown }])))).toBe(
        'ENTRY_UNKNOWN_SCHEMA',
      );
    expect(executor.applied).toBe(0);
  });

  it('turns a state machine’s exceptions and out-of-bounds values into deterministic failures', () => {
    const tellBy = (execute: StateMachine['execute']): readonly string[] | null => {
      const executor = executorOn({ machine: { kinds: { tally: [1] }, execute } });
      return outcomesOf(entry(executor, signed([tally('x')])).results[0]!);
    };
    expect(tellBy(() => new Uint8Array(129))).toEqual(['failed: result-out-of-bounds']);
    expect(tellBy(() => JSON.parse('{'))).toEqual(['failed: exception']);
    expect(tellBy(() => failOperation('x'.repeat(65)))).toEqual(['failed: reason-out-of-bounds']);
    expect(tellBy(() => failOperation('\ud800'))).toEqual(['failed: reason-out-of-bounds']);
    expect(tellBy((_, state) => void state.set('', Uint8Array.of(1)))).toEqual(['failed: key-out-of-bounds']);
    expect(tellBy((_, state) => void state.set('k'.repeat(257), Uint8Array.of(1)))).toEqual([
      'failed: key-out-of-bounds',
    ]);
    expect(tellBy((_, state) => void state.set('k', new Uint8Array(65537)))).toEqual([
      'failed: value-out-of-bounds',
    ]);
    expect(tellBy((_, state) => void state.set('k'.repeat(256), new Uint8Array(65536)))).toEqual(['done']);
  });

  it('makes a checkpoint after the configured number of operations, at deterministic entries', () => {
    const executor = executorOn({ interval: 4 });
    const due = [3, 1, 1, 0, 0, 0, 5].map((count, i) => {
      const operations = Array.from({ length: count }, () => tally('x'));
      const batches = count === 0 ? [] : [signed(operations, { number: i + 1 })];
      return entry(executor, ...batches).root !== null;
    });
    expect(due).toEqual([false, true, false, false, false, true, true]);
    expect(executor.checkpoints.map(({ index }) => index)).toEqual([2, 6, 7]);
    executor.perform({ type: 'release', index: 7 });
    expect(executor.checkpoints.map(({ index }) => index)).toEqual([7]);
  });

  it('makes a checkpoint at the limit of entries or bytes, and when an empty batch asks for one', () => {
    const untilCheckpoint = (executor: Executor, operations: readonly Operation[]): number => {
      while (!entry(executor, signed(operations, { number: executor.applied + 1 })).root);
      return executor.applied;
    };
    const writer = (keys: number, length: number): Executor => {
      const execute: StateMachine['execute'] = (_, state) => {
        for (let key = 0; key < keys; key++) state.set(`${key}`, new Uint8Array(length));
        return undefined;
      };
      return executorOn({ machine: { kinds: { tally: [1] }, execute } });
    };
    expect(untilCheckpoint(executorOn(), [tally('x')])).toBe(CHECKPOINT_ENTRIES);
    expect(untilCheckpoint(writer(64, 1 << 16), [tally('x')])).toBe(CHECKPOINT_BYTES / (64 << 16));
    expect(untilCheckpoint(executorOn(), [])).toBe(1);
  });

  it('has a root that binds state, order and audit log', () => {
    const rootAfter = (...operations: ReturnType<typeof tally>[]): string => {
      const executor = executorOn({ interval: 1 });
      return toHex(entry(executor, signed(operations)).root!);
    };
    expect(rootAfter(tally('x'))).toBe(rootAfter(tally('x')));
    expect(rootAfter(tally('x'))).not.toBe(rootAfter(tally('y')));
    // Nothing changes in the state, but somebody has tried.
    expect(rootAfter(pay('a', 'b', 101))).not.toBe(rootAfter(pay('a', 'b', 102)));
  });

  it('refuses the store of another consortium', () => {
    const store = new MemoryStore();
    executorOn({ store });
    expect(codeOf(() => executorOn({ store, consortium: new Uint8Array(32) }))).toBe('STORE_FOREIGN');
  });
});

describe('a scan', () => {
  /** Returns the result of running `action` as the only operation of the next entry. */
  const runner = (changes: Partial<ExecutorOptions> = {}) => {
    let next: (state: StateAccess) => unknown;
    const machine: StateMachine = { kinds: { tally: [1] }, execute: (_, state) => void next(state) };
    const executor = executorOn({ machine, ...changes });
    const run = (action: typeof next, count = 1): readonly string[] | null => {
      next = action;
      const operations = Array.from({ length: count }, () => tally('x'));
      return outcomesOf(
        entry(executor, signed(operations, { number: executor.applied + 1, atomic: false })).results[0]!,
      );
    };
    return { executor, run };
  };

  it('sees the changes of its own operation, batch and earlier entries, page by page', () => {
    const key = fc.stringMatching(/^[ab]{1,3}$/);
    const operation = fc.array(fc.tuple(key, fc.option(fc.nat(9), { freq: 2 })), { maxLength: 12 });
    const batches = fc.array(fc.array(operation, { minLength: 1, maxLength: 3 }), { maxLength: 5 });
    fc.assert(
      fc.property(
        batches,
        fc.constantFrom('', 'a', 'ab'),
        fc.integer({ min: 1, max: 4 }),
        (all, prefix, limit) => {
          const { executor, run } = runner({ interval: 3 });
          const model = new Map<string, number | null>();
          const compare = (state: StateReader): void => {
            const expected = [...model].filter(([name, value]) => name.startsWith(prefix) && value !== null);
            expected.sort(([a], [b]) => (a < b ? -1 : 1));
            for (let at = 0; at <= expected.length; at += limit) {
              const page = state.scan(prefix, { after: expected[at - 1]?.[0], limit });
              expect(page.map((item) => [item.key, item.value[0]])).toEqual(expected.slice(at, at + limit));
            }
            expect(state.scan(prefix)).toHaveLength(expected.length);
          };
          for (const operations of all) {
            let next = 0;
            const outcomes = run((state) => {
              for (const [name, value] of operations[next++]!) {
                model.set(name, value);
                if (value === null) state.delete(name);
                else state.set(name, Uint8Array.of(value));
              }
              compare(state);
            }, operations.length);
            expect(outcomes).toEqual(operations.map(() => 'done'));
            compare(executor);
          }
        },
      ),
      { numRuns: 60 },
    );
  });

  it('sees nothing of a failed operation, nor of a write after an operation has ended', () => {
    const { executor, run } = runner({ interval: 1 });
    let kept!: StateAccess;
    run((state) => {
      kept = state;
      state.set('a', Uint8Array.of(1));
    });
    kept.set('late', Uint8Array.of(1));
    run((state) => {
      for (let i = 0; i < 99; i++) state.set(`b${i % 50}`, new Uint8Array(100));
      state.delete('a');
      state.set('a', Uint8Array.of(2));
      failOperation('no');
    });
    expect(executor.scan('')).toEqual([{ key: 'a', value: Uint8Array.of(1) }]);
  });

  it('fails its operation, and not the replica, if its arguments are wrong', () => {
    const { run } = runner();
    for (const options of [{ limit: -1 }, { limit: Number.NaN }, { limit: 1n }, { after: Symbol() }])
      expect(run((state) => state.scan('', options as never))).toEqual(['failed: scan-out-of-bounds']);
    expect(run((state) => state.scan(Symbol() as never))).toEqual(['failed: scan-out-of-bounds']);
  });
});

describe('roles', () => {
  const role = (name: string, changes: Partial<Role> = {}): Role => ({
    name,
    banks: [0],
    kinds: null,
    clearance: 'restricted',
    compliance: ['gdpr'],
    ...changes,
  });
  const by = (roles: readonly Role[] | null, demands: object): readonly string[] | null =>
    outcomesOf(entry(executorOn({ roles }), signed([{ ...tally('x'), ...demands }])).results[0]!);

  it('permit an operation only if a single role of the bank covers all of it', () => {
    expect(by(null, { classification: 'restricted', compliance: ['gdpr'] })).toEqual(['done']);
    expect(by(null, { access: 'auditor' })).toEqual(['denied: access']);
    expect(by([], {})).toEqual(['denied: kind']);
    expect(by([role('a', { banks: [1] })], {})).toEqual(['denied: kind']);
    expect(by([role('a', { kinds: ['payment'] })], {})).toEqual(['denied: kind']);
    expect(by([role('a', { clearance: 'internal' })], { classification: 'confidential' })).toEqual([
      'denied: classification',
    ]);
    expect(by([role('a')], { compliance: ['gdpr', 'pci-dss'] })).toEqual(['denied: compliance']);
    expect(by([role('a')], { access: 'a', compliance: ['gdpr'] })).toEqual(['done']);
    expect(by([role('a'), role('b', { banks: [1] })], { access: 'b' })).toEqual(['denied: access']);
    // Two halves of two roles are none.
    const halves = [role('a', { clearance: 'public' }), role('b', { compliance: [] })];
    expect(by(halves, { classification: 'restricted', compliance: ['gdpr'] })).toEqual([
      'denied: compliance',
    ]);
  });
});

describe('the audit log', () => {
  const logged = (): { readonly executor: Executor; readonly records: readonly Uint8Array[] } => {
    const store = new MemoryStore();
    const executor = executorOn({ store, interval: 1 });
    entry(executor, signed([pay('a', 'b', 101), tally('x')]));
    entry(executor);
    entry(executor, signed([tally('x')], { number: 2 }), signed([tally('x')], { number: 1 }));
    entry(executor, signed([tally('y')], { bank: 3 }));
    return { executor, records: storedAudit(store) };
  };
  const verify = (records: readonly Uint8Array[], to: Uint8Array): string =>
    codeOf(() => verifyAudit(records, emptyAudit(CONSORTIUM), to));

  it('says of every operation who submitted it and what became of it', () => {
    const { executor, records } = logged();
    const read = verifyAudit(records, emptyAudit(CONSORTIUM), executor.auditHead);
    expect(read.map(({ index }) => index)).toEqual([1, 3, 4]);
    expect(read[0]!.batches[0]!.operations.map(({ kind, outcome, code }) => [kind, outcome, code])).toEqual([
      ['payment', 'failed', 'overdrawn'],
      ['tally', 'rolled-back', 'overdrawn'],
    ]);
    expect(
      read[1]!.batches.map(({ number, status: result, operations }) => [number, result, operations.length]),
    ).toEqual([
      [2, 'executed', 1],
      [1, 'repeated', 0],
    ]);
    expect(read[2]!.batches[0]!.bank).toBe('3');
  });

  it('records a batch of similar operations in few bytes, and keeps different ones apart', () => {
    const store = new MemoryStore();
    const executor = executorOn({ store, interval: 1 });
    const differences = [
      { classification: 'restricted' },
      { compliance: ['a'] },
      { compliance: ['b'] },
      { access: 'a' },
    ] as const;
    const mixed = [
      ...differences.flatMap((each) => [tally('x'), { ...tally('x'), ...each }]),
      pay('a', 'b', 1),
    ];
    entry(executor, signed(Array.from({ length: 100 }, (_, i) => tally(`${i}`))));
    entry(executor, signed(mixed, { number: 2, atomic: false }));
    const [similar, different] = storedAudit(store);
    expect(similar!.length).toBeLessThan(110);
    expect(decodeAudit(similar!).batches[0]!.operations).toHaveLength(100);
    expect(decodeAudit(different!).batches[0]!.operations).toMatchObject(
      mixed.map(({ payload, ...rest }) => rest),
    );
  });

  it('shows whatever was changed, left out, added or moved', () => {
    const { executor, records } = logged();
    const head = executor.auditHead;
    const [a, b, c] = records as [Uint8Array, Uint8Array, Uint8Array];
    expect(verify(records, head)).toBe('none');
    for (const bad of [
      [],
      [a, b],
      [b, c],
      [a, c],
      [a, c, b],
      [a, b, c, c],
      [a, a, b, c],
      [a, new Uint8Array(0), c],
    ])
      expect(verify(bad, head)).toBe('AUDIT_BROKEN');
    for (let at = 0; at < b.length; at += 7)
      expect(verify([a, b.with(at, b[at]! ^ 1), c], head), `byte ${at}`).toBe('AUDIT_BROKEN');
    expect(codeOf(() => verifyAudit(records, emptyAudit(new Uint8Array(32)), head))).toBe('AUDIT_BROKEN');
  });
});

describe('a store that fails under an operation', () => {
  it('stops its replica, and is not taken for a failure of that operation', () => {
    const get = (): never => {
      throw new Error('disk');
    };
    const scanner: StateMachine = { kinds: { tally: [1] }, execute: (_, state) => void state.scan('') };
    for (const machine of [PAYMENT_MACHINE, scanner])
      expect(() =>
        executeBatch(signed([tally('x')]).batch, { get, scan: get, replace: get }, { machine, roles: null }),
      ).toThrow('disk');
  });
});
