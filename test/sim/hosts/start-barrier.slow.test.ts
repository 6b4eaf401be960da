import { expect, it } from 'vitest';
import { networkPreset, simulate, sweep } from '../../../src/sim/index.js';

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

it.each(['shared', 'private'] as const)('the totals of every %s epoch include its start', async (profile) => {
  const { report } = await simulate({
    banks: 4,
    adversaries: ['silent'],
    records: 10,
    epochs: 2,
    churn: 1,
    profile,
  });
  expect(report.violations).toEqual([]);
  for (const { messages, bytes, rounds, roundsToStart } of report.byEpoch) {
    // Each of the three honest banks tells the two others at least its wish, its readiness and its `go`.
    expect(messages.byStep['start-barrier']).toBeGreaterThanOrEqual(3 * 2 * 3);
    expect(roundsToStart).toBeGreaterThanOrEqual(3);
    expect(rounds).toBeGreaterThanOrEqual(roundsToStart + 5);
    for (const { total, byStep } of [messages, bytes]) expect(sum(Object.values(byStep))).toBe(total);
    expect('oprf' in bytes.byStep).toBe(profile === 'private');
  }
  expect(sum(report.perBank.map(({ bytesSent }) => bytesSent))).toBe(report.bytes.total);
  expect(report.perBank.find(({ adversary }) => adversary)).toMatchObject({ state: 'silent', bytesSent: 0 });
});

it.each([
  { banks: 16, statuses: 4 * 16 * 15 },
  { banks: 17, statuses: 6 * 16 },
])(
  '$banks banks send $statuses statuses, including those of Byzantine banks',
  async ({ banks, statuses }) => {
    const network = {
      ...networkPreset('synchronous', { banks }),
      latencyMs: { min: 20, max: 20 },
      jitterMs: 0,
    };
    const { report } = await simulate({ banks, records: 10, adversaries: ['falsify'], network });
    expect(report.messages.byStep['start-barrier']).toBe(statuses);
    expect(report.roundsToStart).toBe(3);
  },
);

it('a bank keeps its OPRF client, so a late epoch costs no more than an early one', async () => {
  // Servers remember 16 batches. After that they would refuse the requests of a new client as stale.
  const { rows } = await sweep({
    banks: [4],
    records: [20],
    divergence: [0],
    profile: ['private'],
    epochs: 19,
    churn: 0.1,
  });
  expect(rows[18]!.oprfBytes).toBeGreaterThan(0);
  expect(rows[18]!.oprfBytes).toBeLessThan(1.25 * rows[1]!.oprfBytes);
});

it('the start does not use up a partition that is meant for the first view', async () => {
  const { report, timeline } = await simulate({
    banks: 4,
    records: 2,
    profile: 'private',
    network: 'partition',
  });
  const delayed = timeline.flows.filter(({ sentMs, arrivedMs }) => arrivedMs - sentMs > timeline.deltaMs);
  expect(delayed.map(({ step }) => step)).toEqual(expect.arrayContaining(['timeout']));
  expect([report.agreement, report.violations]).toEqual([true, []]);
});

it('statuses are lost and repeated like other messages, and one that is overtaken does not stall the start', async () => {
  const network = { ...networkPreset('lossy', { banks: 4 }), duplicate: 0, reorder: 0.5 };
  const { report, timeline } = await simulate({
    banks: 4,
    records: 2,
    adversaries: ['silent'],
    network,
    seed: 1,
  });
  const arrived = timeline.flows.filter(({ step }) => step === 'start-barrier');
  expect(report.messages.byStep['start-barrier']).toBeGreaterThan(
    sum(arrived.map(({ messages }) => messages)),
  );
  expect(timeline.endMs).toBeLessThan(30 * timeline.deltaMs);
  expect([report.agreement, report.violations]).toEqual([true, []]);
});
