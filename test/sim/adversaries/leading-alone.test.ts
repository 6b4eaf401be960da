import { describe, expect, it } from 'vitest';
import type { Seal } from '../../../src/protocol/model/seal/seal.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { grindSchedule } from '../../../src/sim/adversaries/strategies/leader-election.js';
import { PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { ScheduleChecker } from '../../../src/sim/invariants/leader-schedule.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { FACTS } from '../invariants/checker-fixture.js';
import { BANKS, DATASETS, leader, suite } from './attack-fixture.js';

const wayOf = (way: string) =>
  defineAdversary({
    name: way,
    attack: (outgoing, context) => {
      context.memory.set('tactic', way);
      return grindSchedule.attack!(outgoing, context);
    },
  });

/** Two epochs of banks that hold the same, the first of which the Byzantine bank leads. */
function seals(ways: ReadonlyMap<number, string>): { seals: Seal[]; violations: readonly string[] } {
  const simulation = new SimulatedConsortium({
    schema: PAYMENTS,
    banks: DATASETS.datasets.map((_, i) => ({ id: `bank-${i}`, dataset: DATASETS.datasets[0]! })),
    faults: 1,
    adversaries: new Map([...ways].map(([bank, way]) => [bank, wayOf(way)])),
    network: networkPreset('synchronous', { banks: BANKS }),
    suite,
    seed: 1,
  });
  const honest = [0, 1, 2, 3].find((bank) => !ways.has(bank))!;
  const datasets = DATASETS.datasets.map(() => DATASETS.datasets[0]!);
  const sealed = [undefined, datasets].map((each) => simulation.runEpoch(each).sealed[honest]!.seal);
  return { seals: sealed, violations: simulation.checker.violations };
}

describe('a leader that wants to lead more often', () => {
  it('leads without being an input, and the next order is what it would have been', () => {
    const alone = seals(new Map([[leader, 'lead-without-input']]));
    const sound = seals(new Map());
    expect(alone.violations).toEqual([]);
    const [first, second] = alone.seals as [Seal, Seal];
    expect(first.header.slot.view).toBe(0);
    expect(first.header.inputs).not.toContain(leader);
    expect(second.header.schedule).toEqual(sound.seals[1]!.header.schedule);
  });
});

describe('the leader schedule checker', () => {
  const { seals: pair } = seals(new Map());
  const [first, second] = pair as [Seal, Seal];
  const watched = () => {
    const alarms: string[] = [];
    const ids = ['a', 'b', 'c', 'd'];
    return { alarms, watch: new ScheduleChecker({ ...FACTS, ids }, (_, what) => alarms.push(what)) };
  };
  const changed = (seal: Seal, header: Partial<Seal['header']>): Seal => ({
    ...seal,
    header: { ...seal.header, ...header },
  });

  it('says nothing of epochs that follow from one another', () => {
    const { alarms, watch: checker } = watched();
    for (const bank of [0, 1, 2]) checker.onSealed(bank, first);
    for (const bank of [0, 1, 2]) checker.onSealed(bank, second);
    expect(alarms).toEqual([]);
  });

  it('raises an alarm for a wrong leader order, a failed leader that is not last, and conflicting seals', () => {
    const [one, two, three, four] = second.header.schedule as [number, number, number, number];
    const other = watched();
    other.watch.onSealed(0, first);
    other.watch.onSealed(0, changed(second, { schedule: [two, one, three, four] }));
    expect(other.alarms).toEqual([expect.stringContaining('in the order')]);

    const failed = watched();
    const schedule = [one, ...first.header.schedule.filter((bank) => bank !== one)];
    failed.watch.onSealed(0, changed(first, { schedule, slot: { view: 1, index: 0 } }));
    failed.watch.onSealed(0, second);
    expect(failed.alarms).toEqual([expect.stringContaining('in the order')]);

    const parted = watched();
    parted.watch.onSealed(0, first);
    parted.watch.onSealed(1, changed(first, { schedule, slot: { view: 1, index: 0 } }));
    expect(parted.alarms).toEqual([expect.stringContaining('others with')]);
  });
});
