import { describe, expect, it } from 'vitest';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { AMOUNT, booksOf, run, simulationOf, truthOf } from '../run/disputed-fixture.js';

/** The same records where a bank that lacks one says nothing of it. */
const SCHEMA = defineSchema({
  name: 'positions',
  version: 1,
  absence: 'abstain',
  key: ['position'],
  fields: {
    position: { type: 'integer' },
    customer: { type: 'string', maxLength: 60 },
    reference: { type: 'string', maxLength: 60 },
    amount: { type: 'decimal', scale: 2, resolve: 'median', tolerance: '0.05' },
  },
});
const COMMON = 40;
const PRIVATE = 6;
/** Books with 40 records in common, and six of each bank that no other has. */
const books = (banks: number): Dataset[] =>
  Array.from({ length: banks }, (_, bank) =>
    Dataset.fromRecords(
      SCHEMA,
      Array.from({ length: COMMON + PRIVATE }, (__, i) => truthOf(i < COMMON ? i : i + 100 * (bank + 1))),
    ),
  );
const first = (banks: number): number =>
  run(books(banks), { parameters: { statistics: 'none' } }).record.sealed[0]!.seal.header.schedule[0]!;

/** Runs an epoch with these liars, of which nothing may come but what they claim. */
function claimed(banks: number, strategy: string, leads: boolean, seed = 1) {
  const leader = first(banks);
  const faults = Math.floor((banks - 1) / 3);
  const others = Array.from({ length: banks }, (_, i) => (leader + 1 + i) % banks);
  const liars = leads ? [leader, ...others].slice(0, faults) : others.slice(0, faults);
  const refused = new Set<string>();
  const ran = run(books(banks), {
    seed,
    liars: Object.fromEntries(liars.map((bank) => [bank, strategy])),
    parameters: { statistics: 'none' },
    onOutput: (bank, output) => {
      if (output.type === 'refused' && !liars.includes(bank)) refused.add(output.code);
    },
  });
  expect([ran.record.complete, ran.simulation.oracle.violations]).toEqual([true, []]);
  const opened = ran.honest.flatMap((bank) =>
    ran.outputs[bank]!.filter((output) => output.type === 'disclosed' && output.to === null),
  );
  const { table, seal } = ran.record.sealed[ran.honest[0]!]!;
  return { opened, refused, table: table!, seal, liars };
}

describe('liars that claim keys of which they have seen the ids', () => {
  it('have nothing opened as leaders: what they claim themselves is refused, and the others are too few', () => {
    const codes = new Set<string>();
    for (const [banks, seeds] of [
      [4, [1, 2]],
      [7, [1]],
    ] as const)
      for (const seed of seeds) {
        const { opened, refused } = claimed(banks, 'claimant', true, seed);
        expect(opened).toEqual([]);
        for (const code of refused) codes.add(code);
      }
    expect([...codes]).toContain('leader-book-wrong');
  });
});

describe('a leader that lists one record as several', () => {
  it('gets no settled key closed, though the rate limit would close any that is in dispute', () => {
    const alike = booksOf(4, 20, (truth) => truth);
    const parameters = { statistics: 'none', disclosureRateLimit: 0 } as const;
    const leader = run(alike, { parameters }).record.sealed[0]!.seal.header.schedule[0]!;
    const erring = alike.with(
      leader,
      booksOf(1, 20, (truth, i) => (i < 5 ? truth.with(AMOUNT, 7n) : truth))[0]!,
    );
    const refused = new Set<string>();
    const { record, simulation, honest } = run(erring, {
      parameters,
      liars: { [leader]: 'key-splitter' },
      onOutput: (bank, output) => {
        if (output.type === 'refused' && bank !== leader) refused.add(output.code);
      },
    });
    expect(simulation.oracle.violations).toEqual([]);
    expect([...refused]).toContain('column-wrong');
    const { table, outcome } = record.sealed[honest[0]!]!;
    expect(table!.rows.map(({ standing }) => standing.class)).toEqual(new Array(5).fill('settled'));
    expect(outcome!.totals).toMatchObject({ settled: 5, unresolved: 0 });
  });
});

describe('a bank whose versions never open', () => {
  it('is named, and has so much less of its rate limit in the epochs after', () => {
    const disputed = booksOf(4, 60, (truth, i, bank) =>
      i < 30 ? truth.with(AMOUNT, BigInt(100 * i + 7 * bank)) : truth,
    );
    const liars = { 3: 'false-attestation' };
    const parameters = { statistics: 'none', disclosureRateLimit: 8 } as const;
    const simulation = simulationOf(disputed, { liars, parameters });
    const epochs = [null, disputed, disputed].map((books) => {
      const { sealed } = books ? simulation.runEpoch(books) : simulation.runEpoch();
      const { seal, outcome } = sealed[0]!;
      return { unopened: seal.unopened[3], named: outcome!.unopened, owed: simulation.chainOf(0).owed };
    });
    expect(simulation.oracle.violations).toEqual([]);
    expect(epochs).toEqual([
      { unopened: 8, named: [{ bank: 'bank-3', keys: 8 }], owed: [0, 0, 0, 8] },
      // It has nothing left, and so nothing to open: an eighth of the debt is paid.
      { unopened: 0, named: [], owed: [0, 0, 0, 7] },
      { unopened: 1, named: [{ bank: 'bank-3', keys: 1 }], owed: [0, 0, 0, 7] },
    ]);
  });
});
