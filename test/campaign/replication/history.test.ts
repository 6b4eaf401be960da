import { describe, expect, it } from 'vitest';
import { encode, u53 } from '../../../src/crypto/encoding/encoding.js';
import type { OperationOutcome } from '../../../src/extensions/replication/core/operations/outcome.js';
import { Random } from '../../../src/virtual/random.js';
import { type Completion, History, type Request } from './history.js';
import { type Call, isLinearizable, type SequentialModel } from './linearizability.js';

describe('the search for a linearization', () => {
  /** A register. The input is a value to write, or null to read. */
  const REGISTER: SequentialModel<string | null> = {
    initial: '0',
    step: (state, input) => ({ state: input ?? state, output: input === null ? state : '' }),
    isReadOnly: (input) => input === null,
  };
  type RegisterCall = Call<string | null, string>;
  const write = (input: string, invokedAt: number, returnedAt: number): RegisterCall => ({
    input,
    output: '',
    invokedAt,
    returnedAt,
  });
  const read = (output: string, invokedAt: number, returnedAt: number): RegisterCall => ({
    input: null,
    output,
    invokedAt,
    returnedAt,
  });

  it('lets concurrent calls take effect in either order, but not in both', () => {
    const writes = [write('1', 0, 10), write('2', 1, 11)];
    expect(isLinearizable(REGISTER, [...writes, read('1', 12, 13)])).toBe(true);
    expect(isLinearizable(REGISTER, [...writes, read('2', 12, 13)])).toBe(true);
    expect(isLinearizable(REGISTER, [...writes, read('1', 12, 13), read('2', 14, 15)])).toBe(false);
  });

  it('rejects a stale read, a read from the future, and a value that comes and goes', () => {
    expect(isLinearizable(REGISTER, [write('1', 0, 1), read('0', 2, 3)])).toBe(false);
    expect(isLinearizable(REGISTER, [read('1', 0, 1), write('1', 2, 3)])).toBe(false);
    expect(isLinearizable(REGISTER, [write('1', 0, 9), read('1', 1, 2), read('0', 3, 4)])).toBe(false);
  });

  it('agrees with trying every order, on random histories', () => {
    const tryAll = (calls: readonly RegisterCall[], state: string): boolean =>
      calls.length === 0 ||
      calls.some((call, i) => {
        const next = REGISTER.step(state, call.input);
        const isFirst = calls.every(({ returnedAt }) => returnedAt >= call.invokedAt);
        return isFirst && next.output === call.output && tryAll(calls.toSpliced(i, 1), next.state);
      });
    const random = new Random(1);
    let linearizable = 0;
    for (let i = 0; i < 1000; i++) {
      const calls = Array.from({ length: 6 }, () => {
        const at = random.int(20);
        return random.pick([read, write])(`${random.int(3)}`, at, at + random.int(15));
      });
      const expected = tryAll(calls, REGISTER.initial);
      expect(isLinearizable(REGISTER, calls), JSON.stringify(calls)).toBe(expected);
      linearizable += Number(expected);
    }
    expect(linearizable).toBeGreaterThan(200);
    expect(linearizable).toBeLessThan(800);
  });
});

describe('a history of payments', () => {
  const pays = (name: string, amount: number): Request => ({
    name,
    atomic: false,
    payments: [{ from: 'a', to: 'b', amount }],
  });
  const done = (value: number): OperationOutcome => ({ type: 'done', value: encode(u53, value) });
  const leaves = (balance: number): Completion => ({ type: 'ok', outcomes: [done(0), done(balance)] });
  const x = pays('x', 10);
  const y = pays('y', 20);

  /** Checks calls that follow one another against a final state with these tallies and this balance of `a`. */
  function check(
    calls: readonly [Request, Completion][],
    tallies: Record<string, number>,
    balance: number,
  ): string {
    const history = new History();
    for (const [request, completion] of calls) history.invoke(request)(completion);
    const state: Record<string, number> = { 'account/a': balance, 'account/b': 200 - balance };
    for (const [name, count] of Object.entries(tallies)) state[`tally/${name}`] = count;
    const final = { get: (key: string) => (key in state ? encode(u53, state[key]!) : null) };
    expect(history.check(final, ['y', 'x'])).toEqual(history.check(final, ['x', 'y']));
    return history.check(final).join();
  }

  it('may have an unknown call take effect late or never', () => {
    const calls: [Request, Completion][] = [
      [x, { type: 'unknown' }],
      [y, leaves(80)],
    ];
    expect(check(calls, { x: 1, y: 1 }, 70)).toBe('');
    expect(check(calls, { y: 1 }, 80)).toBe('');
  });

  it('must respect real time', () => {
    expect(
      check(
        [
          [x, leaves(90)],
          [y, leaves(70)],
        ],
        { x: 1, y: 1 },
        70,
      ),
    ).toBe('');
    expect(
      check(
        [
          [x, leaves(70)],
          [y, leaves(80)],
        ],
        { x: 1, y: 1 },
        70,
      ),
    ).toMatch(/no order/);
  });

  it('must end in the state that its calls explain', () => {
    expect(check([[x, leaves(90)]], { x: 1 }, 80)).toMatch(/no order/);
  });

  it('must not lose, repeat or change what was acknowledged, nor execute what failed', () => {
    expect(check([[x, leaves(90)]], {}, 100)).toMatch(/x took effect 0 times/);
    expect(
      check(
        [
          [x, { type: 'unknown' }],
          [x, leaves(80)],
        ],
        { x: 2 },
        80,
      ),
    ).toMatch(/x took effect 2 times/);
    expect(
      check(
        [
          [x, leaves(90)],
          [x, leaves(80)],
        ],
        { x: 1 },
        90,
      ),
    ).toMatch(/different outcomes/);
    expect(check([[x, { type: 'fail' }]], { x: 1 }, 90)).toMatch(/although it failed/);
  });
});
