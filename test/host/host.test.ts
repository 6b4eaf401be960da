import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { DeterministicEnvironment } from '../../src/host/deterministic-environment.js';
import { Host, type HostedStep, type Machine } from '../../src/host/host.js';
import { realEnvironment } from '../../src/host/real-environment.js';

interface Input {
  readonly id: string;
}
type Step = HostedStep & Input;

const BYTES = Uint8Array.of(1);
const NOTHING = { send: [], timers: [] };
const FAILURE = new Error('the disk is full');

/** Hosts a machine that answers each input with one message, one timer and one report. */
function hosted(overrides: Partial<Machine<Input, Step>> = {}) {
  const environment = new DeterministicEnvironment();
  const batches: string[][] = [];
  const reported: string[] = [];
  const failures: unknown[] = [];
  const host = new Host<Input, Step>(
    {
      step(inputs) {
        batches.push(inputs.map(({ id }) => id));
        return inputs.map(({ id }) => ({ id, send: [{ to: 1, bytes: BYTES }], timers: [{ id, after: 5 }] }));
      },
      report: ({ id }) => reported.push(id),
      onFailure: (failure, unhandled) => failures.push([failure, unhandled]),
      ...overrides,
    },
    environment,
  );
  const receive = host.connect(4, (from) => ({ id: `from ${from}` }));
  return { host, environment, receive, batches, reported, failures };
}

/** Returns a promise that the test settles. */
function pending<T>() {
  let resolve!: (value: T) => void;
  let reject!: (error: unknown) => void;
  const promise = new Promise<T>((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
}

/** Returns a host that is writing the input `first`, while `second` and a message wait. */
function writing() {
  const write = pending<void>();
  const writes: number[] = [];
  const setup = hosted({ write: (steps) => (writes.push(steps.length) === 1 ? write.promise : undefined) });
  const call = setup.host.call({ id: 'first' });
  setup.environment.run();
  setup.receive(2, BYTES);
  setup.host.add({ id: 'second' });
  setup.environment.run();
  return { ...setup, write, writes, call };
}

describe('a host', () => {
  it.each([false, true])('finishes a paused batch before the next, unless it stops: %s', async (stops) => {
    const events: string[] = [];
    const { host, environment, reported } = hosted({
      *step(inputs) {
        events.push(`begin ${inputs[0]!.id}`);
        if (events.length === 1) environment.defer(() => (stops ? host.stop() : host.add({ id: 'second' })));
        yield;
        events.push(`end ${inputs[0]!.id}`);
        return inputs.map(({ id }) => ({ id, ...NOTHING }));
      },
      write: () => void events.push('write'),
    });
    host.add({ id: 'first' });
    environment.run();
    await host.settled();

    const whole = ['first', 'second'].flatMap((id) => [`begin ${id}`, `end ${id}`, 'write']);
    expect(events).toEqual(stops ? ['begin first'] : whole);
    expect(reported).toEqual(stops ? [] : ['first', 'second']);
  });

  it('keeps inputs waiting while work holds the machine, and then handles them with its result', async () => {
    const { host, environment, receive, batches } = hosted();
    const work = pending<Input>();
    host.hold(work.promise);
    receive(2, BYTES);
    environment.run();
    expect(batches).toEqual([]);
    work.resolve({ id: 'result' });
    await new Promise(setImmediate);
    environment.run();
    expect(batches).toEqual([['result', 'from 2']]);
  });

  it('steps, sends, sets and reports nothing until the write is durable', async () => {
    const { host, environment, batches, reported, write, call } = writing();
    host.flush();
    expect([environment.take(), reported, batches]).toEqual([NOTHING, [], [['first']]]);
    write.resolve();
    await call;
    expect(environment.take()).toEqual({
      send: [{ to: 1, bytes: BYTES }],
      timers: [{ id: 'first', after: 5 }],
    });
    expect(reported).toEqual(['first']);
  });

  it('groups the inputs that arrive during a write into the next one', async () => {
    const { environment, reported, write, writes, call } = writing();
    write.resolve();
    await call;
    environment.run();
    expect(writes).toEqual([1, 2]);
    expect(reported).toEqual(['first', 'second', 'from 2']);
  });

  it('starts no step that was queued behind a failed write, and reports the failure once', async () => {
    const { host, environment, batches, reported, failures, write, call } = writing();
    write.reject(FAILURE);
    await expect(call).rejects.toBe(FAILURE);
    host.fail(new Error('a later failure'));
    await expect(host.call({ id: 'late' })).rejects.toBe(FAILURE);
    environment.run();
    expect([environment.take(), reported, batches]).toEqual([NOTHING, [], [['first']]]);
    expect(failures).toEqual([[FAILURE, [{ id: 'second' }]]]);
  });

  it.each(['step', 'write', 'report'])('stops if `%s` throws', (method) => {
    const { host, environment, failures } = hosted({
      [method]: () => {
        throw FAILURE;
      },
    });
    host.add({ id: 'first' });
    environment.run();
    expect([host.isStopped, host.isIdle, failures]).toEqual([true, true, [[FAILURE, []]]]);
    expect(environment.take().send).toHaveLength(method === 'report' ? 1 : 0);
  });

  it('settles after a stop only when its write has ended, and lets nothing of that write out', async () => {
    const { host, environment, receive, reported, failures, write, call } = writing();
    expect(host.stop('closed')).toEqual([{ id: 'second' }]);
    const settled = host.settled();
    await expect(call).rejects.toBe('closed');
    expect(await Promise.race([settled, 'writing'])).toBe('writing');
    write.resolve();
    await settled;
    expect(receive(1, BYTES)).toBe('dropped');
    expect([environment.take(), reported, failures]).toEqual([NOTHING, [], []]);
  });

  it('drops the expiry of a timer that the step being written restarts, and keeps other expiries', async () => {
    const { host, environment, reported, write, call } = writing();
    for (const id of ['first', 'other']) {
      host.setTimer(id, 5);
      environment.expire(id);
    }
    write.resolve();
    await call;
    environment.run();
    expect(reported).toEqual(['first', 'second', 'other', 'from 2']);
    environment.expire('first');
    environment.run();
    expect(reported.at(-1)).toBe('first');
  });

  it('leaves no timer running after a stop', () => {
    let running = 0;
    const after = () => {
      running++;
      return () => void running--;
    };
    const machine = { step: () => [], report: () => {}, onFailure: () => {} };
    const host = new Host(
      machine,
      realEnvironment(() => {}, { after }),
    );
    for (const id of ['a', 'a', 'b']) host.setTimer(id, 5);
    expect(running).toBe(2);
    host.stop();
    host.setTimer('c', 5);
    expect(running).toBe(0);
  });

  it('serves a timer and another peer in the next turn of a flood', () => {
    const { host, environment, receive, batches } = hosted();
    host.setTimer('timeout', 5);
    for (let i = 0; i < 1000; i++) receive(1, BYTES);
    environment.runTurn();
    receive(2, BYTES);
    environment.expire('timeout');
    environment.runTurn();
    expect(batches.map(({ length }) => length)).toEqual([8, 17]);
    expect(batches[1]!.slice(0, 3)).toEqual(['timeout', 'from 1', 'from 2']);
  });

  it('bounds the queue of each peer, separately for each set of links', () => {
    const { host, environment, reported } = hosted();
    const receive = host.connect(4, (from) => ({ id: `from ${from}` }), 2);
    expect([1, 1, 1, 1, 2].map((from) => receive(from, BYTES))).toEqual([
      'taken',
      'taken',
      'full',
      'dropped',
      'taken',
    ]);
    host.connect(4, () => ({ id: 'successor' }))(1, BYTES);
    environment.run();
    expect(reported).toEqual(['from 1', 'from 2', 'successor', 'from 1']);
  });

  it('takes one input at a time if the machine asks for that', () => {
    const { host, environment, receive, batches } = hosted({ limits: { batchInputs: 1 } });
    receive(1, BYTES);
    for (const id of ['a', 'b']) host.add({ id });
    environment.run();
    expect(batches).toEqual([['a'], ['b'], ['from 1']]);
  });

  it('keeps stepping during slow work, and takes its answer as an input', async () => {
    const { host, environment, receive, reported } = hosted();
    const work = pending<Input>();
    host.track(work.promise);
    receive(1, BYTES);
    environment.run();
    expect(host.isIdle).toBe(false);
    work.resolve({ id: 'answer' });
    await work.promise;
    environment.run();
    expect([reported, host.isIdle]).toEqual([['from 1', 'answer'], true]);
  });

  it('stops if slow work fails', async () => {
    const { host, failures } = hosted();
    host.track(Promise.reject(FAILURE));
    await host.settled();
    expect(failures).toEqual([[FAILURE, []]]);
  });

  it('keeps no more of a real transport’s buffer than the message', async () => {
    const kept: Uint8Array[] = [];
    const machine = { step: () => [], report: () => {}, onFailure: () => {} };
    const host = new Host(
      machine,
      realEnvironment(() => {}),
    );
    const pool = Buffer.alloc(1 << 16, 7);
    host.connect(2, (_, bytes) => kept.push(bytes))(1, pool.subarray(10, 13));
    pool.fill(0);
    await host.settled();
    expect([kept, kept[0]!.buffer.byteLength]).toEqual([[Uint8Array.of(7, 7, 7)], 3]);
  });

  it.each(['host', 'inbox', 'deterministic-environment'])('has no clock and no await in %s.ts', (name) => {
    const source = readFileSync(new URL(`../../src/host/${name}.ts`, import.meta.url), 'utf8');
    expect(source).not.toMatch(/\b(await|async|Date|performance|setTimeout|setImmediate)\b|'node:/);
  });
});
