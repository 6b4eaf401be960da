import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { ReconcileFunction } from '../../../src/data/resolve/reconcile-function.js';
import { perField } from '../../../src/reconcile.js';
import { simulate } from '../../../src/sim/simulate/simulate.js';
import { Simulation } from '../../../src/sim/simulate/simulation.js';

const schema = defineSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, price: { type: 'integer' } },
});
/** Key 1 is disputed, and key 2 is unanimous. */
const datasets = Object.fromEntries(
  Object.entries({ north: 100, south: 103, east: 101, west: 190 }).map(([bank, price]) => [
    bank,
    [
      { id: 1, price },
      { id: 2, price: 5 },
    ],
  ]),
);

type Run = ReconcileFunction<typeof schema>['run'];
/** Takes the highest price after discarding the f highest. */
const prudent: Run = perField('price', (prices, { faults }) => prices.at(-1 - faults));
const using = (run: Run) => ({
  schema,
  datasets,
  seed: 1,
  reconcileFunction: { name: 'prudent', version: 1, run },
});

describe('simulate with a reconcile function', () => {
  it.each([
    ['withhold-resolution', false],
    ['double-sign-resolution', true],
    ['forge-resolution', false],
  ] as const)('certifies the true output against %s', async (west, isProven) => {
    const run = vi.fn(prudent);
    // Whether a double vote is noticed depends on the order of arrivals, and thus on the seed.
    const { report, rows } = await simulate({ ...using(run), seed: 4, adversaries: { west } });
    expect(report).toMatchObject({ agreement: true, violations: [], resolution: { isCertified: true } });
    expect(rows).toEqual([
      { id: 1n, price: 103n },
      { id: 2n, price: 5n },
    ]);
    expect(run).toHaveBeenCalledOnce();
    expect(report.perBank[3]!.state === 'faulty').toBe(isProven);
    if (west === 'forge-resolution') expect(report.resolution!.signers).toEqual(['north', 'south', 'east']);
  });

  it('seals the other keys if poison-record makes the whole call throw, and says why', async () => {
    const harmonic: Run = ({ disputes }) =>
      disputes.map(({ key, sorted }) => ({ row: { ...key, price: 10_000n / sorted.price[0]! } }));
    expect((await simulate(using(harmonic))).partialRows).toEqual([]);
    const { report, rows, partialRows } = await simulate({
      ...using(harmonic),
      adversaries: { west: 'poison-record' },
    });
    expect([report.agreement, report.violations]).toEqual([true, []]);
    expect([rows, partialRows]).toEqual([[{ id: 2n, price: 5n }], [{ id: 1n }]]);
    expect(report.resolution).toMatchObject({
      isCertified: false,
      problem: expect.stringMatching(/at north.* it threw an error/),
      error: expect.stringContaining('Division by zero'),
    });
  });

  it('calls it once in each epoch of generated data, and tries again after a failure', async () => {
    const epochs: number[] = [];
    const { report } = await simulate({
      banks: 4,
      records: 20,
      disputed: 0.2,
      epochs: 2,
      reconcileFunction: {
        name: 'flaky',
        version: 1,
        run: ({ epoch }) => (epochs.push(epoch) === 1 ? Promise.reject(new Error('not yet')) : []),
      },
    });
    expect(epochs).toEqual([0, 1]);
    expect(report).toMatchObject({ agreement: true, violations: [], resolution: { isCertified: true } });
  });
});

describe('Simulation with a reconcile function', () => {
  const priced = (price: number) =>
    Dataset.fromObjects(schema, [
      { id: 1, price },
      { id: 2, price: 5 },
    ]);

  it('calls it in each night that has a dispute, and recovers from a night on which it fails', async () => {
    const called: number[] = [];
    const simulation = await Simulation.create(
      using(async (input) => {
        called.push(input.epoch);
        await setImmediate();
        if (input.epoch === 1) throw new Error('the price service is down');
        return prudent(input);
      }),
    );
    const nights = [
      await simulation.runEpoch(),
      await simulation.runEpoch({ south: priced(150) }),
      await simulation.runEpoch(),
      await simulation.runEpoch({ north: priced(101), south: priced(101) }),
    ];
    expect(called).toEqual([0, 1, 2]);
    expect(nights.map(({ rows }) => rows.find(({ id }) => id === 1n)?.price)).toEqual([
      103n,
      undefined,
      150n,
      101n,
    ]);
    expect(nights.map(({ report }) => report.resolution?.error ?? null)).toEqual([
      null,
      expect.stringContaining('the price service is down'),
      null,
      null,
    ]);
    expect(nights.at(-1)!.report).toMatchObject({ epochs: 4, agreement: true, violations: [] });
  });

  it('calls it for the other banks while one is down, and for all once that bank has caught up', async () => {
    const outages = [{ bank: 'west', from: 1, until: 2 }];
    const simulation = await Simulation.create({ ...using(prudent), outages });
    const nights = [await simulation.runEpoch(), await simulation.runEpoch(), await simulation.runEpoch()];
    for (const { report } of nights) {
      expect(report).toMatchObject({ agreement: true, violations: [], resolution: { isCertified: true } });
    }
    expect(nights.map(({ rows }) => rows[0]!.price)).toEqual([103n, 101n, 103n]);
  });

  it('refuses to start an epoch during another, which then ends as it does in simulate', async () => {
    const simulation = await Simulation.create(using(prudent));
    const first = simulation.runEpoch();
    await expect(simulation.runEpoch()).rejects.toThrow('await each call');
    expect((await first).seal).toEqual((await simulate(using(prudent))).seal);
  });
});
