import { describe, expect, it } from 'vitest';
import { AMOUNT, datasetsOf, run, simulationOf } from '../simulate/disputed-fixture.js';

describe('a leader that lists one record as several', () => {
  it('gets no settled key closed, though the rate limit would close any that is in dispute', () => {
    const alike = datasetsOf(4, 20, (truth) => truth);
    const parameters = { statistics: 'none', disclosureRateLimit: 0 } as const;
    const leader = run(alike, { parameters }).record.sealed[0]!.seal.header.schedule[0]!;
    const erring = alike.with(
      leader,
      datasetsOf(1, 20, (truth, i) => (i < 5 ? truth.with(AMOUNT, 7n) : truth))[0]!,
    );
    const refused = new Set<string>();
    const { record, simulation, honest } = run(erring, {
      parameters,
      byzantine: { [leader]: 'key-splitter' },
      onOutput: (bank, output) => {
        if (output.type === 'refused' && bank !== leader) refused.add(output.code);
      },
    });
    expect(simulation.checker.violations).toEqual([]);
    expect([...refused]).toContain('column-wrong');
    const { table, outcome } = record.sealed[honest[0]!]!;
    expect(table!.rows.map(({ classification: standing }) => standing.class)).toEqual(
      new Array(5).fill('settled'),
    );
    expect(outcome!.totals).toMatchObject({ settled: 5, unresolved: 0 });
  });
});

describe('a bank whose versions never open', () => {
  it('is named, and its rate limit in later epochs is reduced by their number', () => {
    const disputed = datasetsOf(4, 60, (truth, i, bank) =>
      i < 30 ? truth.with(AMOUNT, BigInt(100 * i + 7 * bank)) : truth,
    );
    const byzantine = { 3: 'corrupt-slices' };
    const parameters = { statistics: 'none', disclosureRateLimit: 8 } as const;
    const simulation = simulationOf(disputed, { byzantine: byzantine, parameters });
    const epochs = [null, disputed, disputed].map((datasets) => {
      const { sealed } = datasets ? simulation.runEpoch(datasets) : simulation.runEpoch();
      const { seal, outcome } = sealed[0]!;
      return {
        unopened: seal.unopened[3],
        named: outcome!.unopened,
        owed: simulation.chainOf(0).disclosurePenalties,
      };
    });
    expect(simulation.checker.violations).toEqual([]);
    expect(epochs).toEqual([
      { unopened: 8, named: [{ bank: 'bank-3', keys: 8 }], owed: [0, 0, 0, 8] },
      // It has nothing left, and so nothing to open: an eighth of the penalty lapses.
      { unopened: 0, named: [], owed: [0, 0, 0, 7] },
      { unopened: 1, named: [{ bank: 'bank-3', keys: 1 }], owed: [0, 0, 0, 7] },
    ]);
  });
});
