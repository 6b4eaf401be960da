// A node without work wakes rarely, and is still on time. Timers stand for processor time here.
import { expect, it, onTestFinished, vi } from 'vitest';
import { StartBarrier } from '../../../src/protocol/bank/barrier/start-barrier.js';
import { timeSource } from '../../../src/system/time.js';
import { at, EveningCluster } from './evening-cluster.js';

const REST_MS = 150_000;
/** The time in which busy nodes begin an epoch on this network. */
const PROMPT_MS = 600;

async function restingCluster(): Promise<EveningCluster> {
  const cluster = new EveningCluster();
  await cluster.start();
  await cluster.reach(at(1, 12), REST_MS);
  cluster.exportAt('abcd', 'first');
  return cluster;
}

/** Returns the time from now until the bank a logs an event. */
async function delayOf(
  cluster: EveningCluster,
  event: string,
  cause: () => unknown = () => {},
): Promise<number> {
  const since = cluster.node('a').computer.wallTime;
  const line = () => cluster.lines.find((each) => each.bank === 'a' && each.event === event);
  await cause();
  await cluster.until('a', line);
  return line()!.time - since;
}

it('an idle node sets at most one timer a second', async () => {
  const cluster = await restingCluster();
  const { process } = cluster.node('a').computer;
  const time = process.enter(timeSource);
  let timers = 0;
  process.substitute(timeSource, {
    ...time,
    startTimer(milliseconds, callback) {
      timers++;
      return time.startTimer(milliseconds, callback);
    },
  });
  await cluster.scheduler.advance(100_000);
  expect(timers).toBeGreaterThan(0);
  expect(timers).toBeLessThanOrEqual(100);
});

it.each([10_100, 10_800, 11_500])(
  'begins an epoch on time that was scheduled %i ms ahead',
  async (leadMs) => {
    const cluster = await restingCluster();
    await cluster.reach(at(1, 18, 30), leadMs);
    expect(await delayOf(cluster, 'epoch begun')).toBeLessThan(PROMPT_MS);
  },
);

it.each(['bcd', 'abcd'])('begins an epoch at once that %s request', async (banks) => {
  const cluster = await restingCluster();
  const request = async () => {
    for (const bank of banks) await cluster.node(bank).handle!.requestEpoch();
  };
  expect(await delayOf(cluster, 'epoch begun', request)).toBeLessThan(PROMPT_MS);
});

it('ends its rest with a request, although no other bank has answered yet', async () => {
  const cluster = await restingCluster();
  const step = vi.spyOn(StartBarrier.prototype, 'step');
  onTestFinished(() => step.mockRestore());
  await cluster.node('a').handle!.requestEpoch();
  await cluster.scheduler.advance(PROMPT_MS);
  // The linear start waits for its relay with these ticks, and a silent relay causes no other.
  const pauses = step.mock.calls.flatMap(([input]) =>
    input.type === 'tick' && input.isRequested ? [input.pollMs!] : [],
  );
  expect(pauses).not.toEqual([]);
  expect(Math.max(...pauses)).toBeLessThan(PROMPT_MS);
});

it('notices a consent within five seconds, and stops at once', async () => {
  const cluster = await restingCluster();
  const consent = () => cluster.propose('a', {}, { parameters: { delta: 1100 } });
  expect(await delayOf(cluster, 'change of manifest pending', consent)).toBeLessThan(5000);
  await cluster.scheduler.advance(REST_MS);
  const close = () => void cluster.node('a').handle!.close();
  expect(await delayOf(cluster, 'stopped', close)).toBeLessThan(PROMPT_MS);
});
