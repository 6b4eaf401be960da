import { describe, expect, it } from 'vitest';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { AMOUNT, CUSTOMER, datasetsOf, requestOf, run, type Setup } from '../simulate/disputed-fixture.js';

/** Datasets that differ in every figure: amounts are each bank's own, some are missing, some negative. */
const datasets = (banks: number): Dataset[] =>
  datasetsOf(banks, 40, (truth, i, bank) => {
    if (i === bank) return null;
    if (i < 30) return truth;
    return truth.with(AMOUNT, BigInt(i % 2 === 0 ? -7 : 5) * (truth[AMOUNT] as bigint) + BigInt(bank));
  });

/** Count, sum and sum of squares of the amounts: the only number beside the key. */
function figures({ entries }: Dataset): bigint[] {
  const amounts = entries.map(({ values }) => values[AMOUNT] as bigint);
  const sum = (numbers: readonly bigint[]) => numbers.reduce((total, number) => total + number, 0n);
  return [BigInt(amounts.length), sum(amounts), sum(amounts.map((amount) => amount * amount))];
}

/** Runs an epoch, and returns the statistics that all honest banks saw, and each bank's own. */
function opened(banks: number, setup: Setup) {
  const { simulation, record, honest, outputs } = run(datasets(banks), { sharesStatistics: true, ...setup });
  expect(simulation.checker.violations).toEqual([]);
  expect(record.complete).toBe(true);
  const { inputs } = record.sealed[honest[0]!]!;
  const all = honest.map((bank) => requestOf(outputs[bank]!).statistics);
  for (const each of all) expect(each).toEqual(all[0]);
  const own = (name: string) => figures(record.datasets[Number(name.split('-')[1])]!);
  return { statistics: all[0]!, own, inputs, quorum: simulation.consortium.manifest.quorum };
}

describe('secret-shared statistics', () => {
  it.each([
    [4, {}],
    [4, { 1: 'falsify' }],
    [4, { 2: 'collude' }],
    [5, { 0: 'silent' }],
    [5, { 3: 'equivocate' }],
    [5, { 3: 'withhold-slices' }],
    [5, { 1: 'crash' }],
    [6, { 5: 'lying-leader' }],
    [7, { 1: 'falsify', 3: 'silent' }],
    [7, { 2: 'collude', 6: 'collude' }],
    [7, { 0: 'equivocate', 4: 'withhold-slices' }],
  ] as const)(
    'of %i banks, Byzantine banks %o, are the exact sums over the banks that they name',
    (banks, byzantine) => {
      const { statistics, own, inputs, quorum } = opened(banks, { byzantine: byzantine });
      // A total over few banks would tell much of each.
      expect(statistics.banks.length).toBeGreaterThanOrEqual(Math.max(quorum, banks > 6 ? 5 : 4));
      for (const name of statistics.banks) expect(inputs.map((bank) => `bank-${bank}`)).toContain(name);
      const sums = statistics.totals.map((_, f) =>
        statistics.banks.reduce((sum, name) => sum + own(name)[f]!, 0n),
      );
      expect(statistics.totals).toEqual(sums);
    },
  );
});

describe('totals over too few banks', () => {
  // Whoever takes away its own figures and those of f Byzantine banks would be left with one bank's.
  it.each([
    [3, { 0: 'silent' }, 0],
    [3, { 2: 'silent' }, 0],
    [4, { 0: 'silent' }, 1],
    [4, { 3: 'withhold-slices' }, 1],
    [2, {}, 0],
    [1, {}, 0],
  ] as const)('of %i banks, of which %o, are opened to nobody', (banks, byzantine, faults) => {
    const { statistics } = opened(banks, { byzantine: byzantine, faults });
    expect(statistics).toBeNull();
  });

  it('are opened once there are f + 3 dealers', () => {
    expect(opened(3, { faults: 0 }).statistics.banks).toHaveLength(3);
    expect(opened(4, { faults: 1 }).statistics.banks).toHaveLength(4);
    expect(opened(4, { faults: 0, byzantine: { 0: 'silent' } }).statistics.banks).toHaveLength(3);
  });
});

describe('totals through the leader', () => {
  const throughLeader = (banks: number, byzantine: NonNullable<Setup['byzantine']>) =>
    opened(banks, { byzantine, sharesStatistics: false });

  it.each([
    [4, { 1: 'falsify' }],
    [7, { 2: 'collude', 6: 'silent' }],
  ] as const)('of %i banks, Byzantine banks %o, are the exact sums over all inputs', (banks, byzantine) => {
    const { statistics, own, inputs } = throughLeader(banks, byzantine);
    expect(statistics.banks).toEqual(inputs.map((bank) => `bank-${bank}`));
    expect(statistics.totals).toEqual(
      [0, 1, 2].map((f) => statistics.banks.reduce((sum, name) => sum + own(name)[f]!, 0n)),
    );
  });

  it('are not stated over fewer than f + 3 inputs', () => {
    expect(throughLeader(4, { 0: 'silent' }).statistics).toBeNull();
  });
});

describe('no statistics', () => {
  it('are opened when the manifest says none', () => {
    const { outputs } = run(
      datasets(4).map(
        (_, bank) =>
          datasetsOf(4, 20, (truth, i) => (i === 3 ? truth.with(CUSTOMER, `${bank} it is`) : truth))[bank]!,
      ),
      { parameters: { statistics: 'none' } },
    );
    for (const each of outputs) expect(requestOf(each).statistics).toBeNull();
  });
});
