import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, u53 } from '../../../src/crypto/encoding/encoding.js';
import type { Role } from '../../../src/protocol/config/roles.js';
import { decodeAudit, emptyAudit, verifyAudit } from '../../../src/replication/operations/audit.js';
import type { Executor } from '../../../src/replication/operations/executor.js';
import { BATCH_WINDOW } from '../../../src/replication/operations/operation.js';
import { executeBatch } from '../../../src/replication/operations/outcome.js';
import { failOperation, type StateMachine } from '../../../src/replication/operations/state-machine.js';
import { MemoryStore } from '../../../src/replication/state/store.js';
import { PAYMENT_MACHINE, payment, tally } from '../../../src/sim/replication/payments.js';
import { codeOf } from '../../code-of.js';
import { CONSORTIUM, entry, executorOn, outcomesOf, signed } from '../operations-fixture.js';

const numberAt = (executor: Executor, key: string): number | null => {
  const value = executor.get(key);
  return value && decode(u53, value);
};
const pay = (from: string, to: string, amount: number) => payment({ from, to, amount });

describe('the executor', () => {
  it('does an atomic batch whole or not at all, and tells which operation was in the way', () => {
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

  it('does operations that stand alone each for itself', () => {
    const executor = executorOn();
    const batch = signed([pay('a', 'b', 60), pay('a', 'c', 60), tally('x')], { atomic: false });
    expect(outcomesOf(entry(executor, batch).results[0]!)).toEqual(['done', 'failed: overdrawn', 'done']);
    expect([numberAt(executor, 'account/a'), numberAt(executor, 'account/c')]).toEqual([40, null]);
  });

  it('undoes what breaks a rule over the whole, and keeps what other batches of the entry did', () => {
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

  it('does a batch once, whatever is ordered how often, and answers repetitions as the first time', () => {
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

  it('finds itself before an entry or after it when its store fails', () => {
    const store = new MemoryStore();
    const executor = executorOn({ store });
    entry(executor, signed([tally('x')]));
    const transact = store.transact.bind(store);
    store.transact = () => {
      throw new Error('disk full');
    };
    const next = signed([tally('x')], { number: 2 });
    expect(() => entry(executor, next)).toThrow('disk full');
    expect([executor.applied, numberAt(executor, 'tally/x')]).toEqual([1, 1]);
    store.transact = transact;
    entry(executor, next);
    expect([executorOn({ store }).applied, numberAt(executorOn({ store }), 'tally/x')]).toEqual([2, 2]);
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

  it('turns whatever a state machine throws or returns into a failure that all replicas tell alike', () => {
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

  it('makes a checkpoint after so many operations, at the same entries for all', () => {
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

  it('let a bank do what one of them covers whole, and nothing else', () => {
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
    const executor = executorOn();
    entry(executor, signed([pay('a', 'b', 101), tally('x')]));
    entry(executor);
    entry(executor, signed([tally('x')], { number: 2 }), signed([tally('x')], { number: 1 }));
    entry(executor, signed([tally('y')], { bank: 3 }));
    return { executor, records: executor.audit(0, 10) };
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
    expect(read[2]!.batches[0]!.bank).toBe(3);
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

  it('goes on after its oldest records were put elsewhere', () => {
    const { executor, records } = logged();
    expect(executor.dropAudit(3)).toBe(1);
    const rest = executor.audit(0, 10);
    expect(rest).toEqual(records.slice(1));
    expect(verifyAudit(rest, decodeAudit(rest[0]!).previous, executor.auditHead)).toHaveLength(2);
  });
});

describe('a store that fails under an operation', () => {
  it('stops its replica, and is not taken for a failure of that operation', () => {
    const get = (): never => {
      throw new Error('disk');
    };
    expect(() =>
      executeBatch(signed([tally('x')]).batch, { get }, { machine: PAYMENT_MACHINE, roles: null }),
    ).toThrow('disk');
  });
});
