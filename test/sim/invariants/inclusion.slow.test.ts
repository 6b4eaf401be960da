import { describe, expect, it } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { sortedRows } from '../../../src/protocol/model/outcome/result.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import {
  CUSTOMER,
  datasetsOf,
  requestOf,
  run,
  type Setup,
  simulationOf,
} from '../simulate/disputed-fixture.js';

/** Datasets of which some keys are disputed, and on some one bank errs. */
const datasetsFor = (banks: number): Dataset[] =>
  datasetsOf(banks, 24, (truth, i, bank) => {
    const differs = i < 8 ? (i + bank) % 2 === 0 : i < 16 && i % banks === bank;
    return differs ? truth.with(CUSTOMER, `${truth[CUSTOMER]}, or ${i < 8 ? 'not' : bank}`) : truth;
  });

const schedules = new Map<string, readonly number[]>();
/** The banks that lead the first views, in order. */
function schedule(banks: number, seed: number): readonly number[] {
  const name = `${banks}/${seed}`;
  const made = () => genesisChain(simulationOf(datasetsFor(banks), { seed }).consortium.manifest).schedule;
  const order = schedules.get(name) ?? made();
  schedules.set(name, order);
  return order;
}

/**
 * An epoch under these Byzantine banks, and the most slots that an honest leader used of a view.
 * @param names of the adversaries of those who lead the first views, in order; null for an honest one
 */
function led(
  banks: number,
  names: readonly (string | null)[],
  seed: number,
  parameters: Setup['parameters'] = {},
) {
  const order = schedule(banks, seed);
  const byzantine = Object.fromEntries(
    names.flatMap((name, i) => (name === null ? [] : [[order[i]!, name]])),
  );
  const read = createMessageReader(banks);
  const used = new Map<string, Set<number>>();
  const ran = run(datasetsFor(banks), {
    byzantine,
    seed,
    parameters,
    onSend: (from, _, bytes) => {
      const message = byzantine[from] ? null : read(bytes);
      if (message?.type !== 'draft' && message?.type !== 'proposal' && message?.type !== 'reproposal') return;
      const { view, index } = message.type === 'draft' ? message.draft.header.slot : message.slot;
      const name = `${from}/${view}`;
      used.set(name, (used.get(name) ?? new Set()).add(index));
    },
  });
  return { ...ran, slots: Math.max(0, ...[...used.values()].map((indices) => indices.size)) };
}

/** Asserts the guarantee of inclusion directly, and also that the invariant checker found nothing. */
function expectIncluded({ simulation, record, honest, outputs }: ReturnType<typeof led>): void {
  expect(simulation.checker.violations).toEqual([]);
  expect(record.complete).toBe(true);
  const { faults, quorum } = simulation.consortium.manifest;
  const { inputs } = record.sealed[honest[0]!]!;
  const all = honest.every((bank) => inputs.includes(bank));
  expect(all || inputs.length >= quorum + faults).toBe(true);
  expect(inputs.length).toBeGreaterThanOrEqual(quorum);
  for (const bank of honest) {
    expect(record.sealed[bank]!.outcome).not.toBeNull();
    const { table, versions } = requestOf(outputs[bank]!);
    for (const row of table.rows)
      for (const [place, version] of row.column.entries())
        if (row.classification.class === 'disputed' && version > 0 && honest.includes(inputs[place]!))
          expect(versions.get(row)![version - 1]).not.toBeNull();
  }
}

const LEADERS = [
  'censor',
  'two-faced',
  'late-inclusion',
  'copycat',
  'equivocate',
  'lying-leader',
  'crash',
  'delay',
  'silent',
];
const FOLLOWERS = ['withhold-slices', 'garbage-sketch', 'late-inclusion', 'silent'];

describe('under a leader that is', () => {
  it.each(LEADERS)('%s, four banks include all that are honest', (name) => {
    expectIncluded(led(4, [name], 1));
  });

  it.each(LEADERS.flatMap((name, i) => [[name, FOLLOWERS[i % FOLLOWERS.length]!] as const]))(
    '%s, with an accomplice that is %s, the inputs among seven banks are all honest banks or at least q + f banks',
    (leader, follower) => expectIncluded(led(7, [leader, follower], 1)),
  );
});

describe('with more banks and a Byzantine leader', () => {
  const CUNNING = ['censor', 'two-faced', 'late-inclusion', 'copycat', 'lying-leader'];

  it.each(CUNNING.map((name, i) => [5 + (i % 2), name] as const))(
    '%i banks under %s include all honest banks or at least q + f banks',
    (banks, name) => expectIncluded(led(banks, [name], 3, { statistics: 'none' })),
  );

  it.each(['censor', 'two-faced', 'copycat'])(
    'ten banks under %s with two accomplices include all honest banks or at least q + f banks',
    (name) => {
      expectIncluded(led(10, [name, 'late-inclusion', 'withhold-slices'], 1, { statistics: 'none' }));
    },
  );
});

describe('a dataset that shares nothing with the others', () => {
  /** Bank 0 has no record in common with the others. */
  const strange = (banks: number): Dataset[] =>
    datasetsOf(banks, 200, (truth, _, bank) =>
      bank === 0 ? [-(truth[0] as bigint), ...truth.slice(1)] : truth,
    );

  /** The draft's leader must not be the stranger. */
  const seed = [1, 2, 3, 4].find((each) => schedule(6, each)[0] !== 0)!;

  it('is an input even where enough others are', () => {
    const { record, simulation } = run(strange(6), { seed, parameters: { statistics: 'none' } });
    expect(simulation.checker.violations).toEqual([]);
    expect(record.sealed[1]!.inputs).toEqual([0, 1, 2, 3, 4, 5]);
    expect((record.sealed[0]!.outcome ? sortedRows(record.sealed[0]!.outcome) : undefined)?.length).toBe(200);
  });

  it('is an input if the draft would be partial without it', () => {
    const { record, simulation } = run(strange(4), {
      seed: [1, 2, 3, 4].find((each) => schedule(4, each)[0] !== 0)!,
      parameters: { statistics: 'none' },
    });
    expect(simulation.checker.violations).toEqual([]);
    expect(record.sealed[1]!.inputs).toEqual([0, 1, 2, 3]);
  });
});

describe('an honest leader', () => {
  it('needs one slot where nobody lies', () => {
    for (const banks of [4, 5, 7]) expect(led(banks, [], 1).slots).toBe(1);
  });

  it.each(FOLLOWERS)('needs at most five slots if a Byzantine bank plays %s', (name) => {
    for (const seed of [1, 2]) {
      // The Byzantine bank leads last, so that an honest leader has to deal with it, and does so in its view.
      const ran = led(4, [null, null, null, name], seed);
      expectIncluded(ran);
      expect(ran.record.views).toBe(1);
      expect(ran.slots).toBeGreaterThan(0);
      expect(ran.slots).toBeLessThanOrEqual(5);
    }
  });
});
