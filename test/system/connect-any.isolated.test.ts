// The resolver and the sockets are mocks, and the clock is fake. Each address says when and how it answers.
import dns from 'node:dns';
import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { connectAny } from '../../src/system/connect-any.js';

const open = vi.hoisted(() => new Set<string>());

vi.mock('node:net', async (original) => ({
  ...(await original()),
  connect({ host }: { host: string }) {
    const [answer, delay] = host.split(' ');
    const socket = Object.assign(new EventEmitter(), { host, destroy: () => open.delete(host) });
    open.add(host);
    setTimeout(() => {
      if (!open.has(host)) return;
      if (answer === 'accepts') socket.emit('connect');
      if (answer === 'refuses') socket.emit('error', new Error(host));
    }, Number(delay));
    return socket;
  },
}));

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  open.clear();
});

/** Dials a name with these addresses, or one that the resolver never answers, for ten seconds. */
async function dial(addresses: string[] | null) {
  vi.spyOn(dns, 'lookup').mockImplementation(((
    _name: string,
    _options: object,
    done: (...args: unknown[]) => void,
  ) => {
    if (addresses)
      done(
        null,
        addresses.map((address) => ({ address })),
      );
  }) as never);
  const attempt = new AbortController();
  setTimeout(() => attempt.abort('too late'), 10_000);
  const outcome = connectAny({ host: 'south.test', port: 7400 }, attempt.signal).catch((error) => ({
    error,
  }));
  await vi.advanceTimersByTimeAsync(10_000);
  return outcome;
}

it.each([
  [['accepts 300', 'refuses 0'], 'accepts 300'],
  [['accepts 3000', 'ignores 0'], 'accepts 3000'],
  [['refuses 0', 'accepts 300'], 'accepts 300'],
  [['accepts 300', 'accepts 301'], 'accepts 300'],
  [['accepts 900', 'accepts 10'], 'accepts 10'],
  [[...Array.from({ length: 12 }, (_, i) => `ignores ${i}`), 'accepts 300'], 'accepts 300'],
])('of %j, only the connection to "%s" stays open', async (addresses, host) => {
  expect(await dial(addresses)).toMatchObject({ host });
  expect([...open]).toEqual([host]);
});

it('a failure names the error of each address', async () => {
  expect(await dial(['refuses 300', 'refuses 0'])).toMatchObject({
    error: { message: 'refuses 300; refuses 0' },
  });
});

it.each([[['ignores 0', 'ignores 1']], [null]])('the signal ends the wait for %j', async (addresses) => {
  expect(await dial(addresses)).toHaveProperty('error');
  expect([...open]).toEqual([]);
});
