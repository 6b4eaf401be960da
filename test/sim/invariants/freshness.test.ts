import { describe, expect, it } from 'vitest';
import type { SealedOutput } from '../../../src/protocol/effects/effects.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import type { CheckerFacts } from '../../../src/sim/invariants/facts.js';
import { FreshnessChecker } from '../../../src/sim/invariants/freshness.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { BANKS, DATASETS, leader, named, suite } from '../adversaries/attack-fixture.js';

describe('the checker of freshness', () => {
  /**
   * Returns the alarms for a seal of run 1 that was drafted in view 1.
   * @param moved the honest banks that were given run 2 before they entered that view
   */
  function alarms(moved: readonly number[], committed = [1, 1, 1]): string[] {
    const raised: string[] = [];
    const facts = { ids: ['a', 'b', 'c', 'd'], honest: [0, 1, 2], faults: 1 } as unknown as CheckerFacts;
    const checker = new FreshnessChecker(facts, (_, what) => raised.push(what));
    for (const bank of facts.honest) {
      checker.onStart(bank, 1);
      if (moved.includes(bank)) checker.onStart(bank, 2);
      checker.onView(bank, 1);
      checker.onStart(bank, 2);
    }
    checker.onSealed({
      seal: { header: { run: 1, slot: { view: 1, index: 0 } } },
      draft: { commitments: committed.map((run, bank) => ({ bank, run, signature: new Uint8Array(64) })) },
    } as unknown as SealedOutput);
    return raised;
  }

  it('accepts an earlier run only if a quorum was in it in the view of the draft', () => {
    expect(alarms([0])).toEqual([]);
    expect(alarms([0, 1])).toEqual(['run 1 is sealed, but 2 honest banks were not in it']);
  });

  it('refuses an input of another run', () =>
    expect(alarms([], [1, 0, 1])).toEqual(['b is an input of run 1 with run 0']));
});

it('a leader that stays in an old run and names endless others costs one view, and is not an input', () => {
  const { schema, datasets } = DATASETS;
  const refused = new Set<string>();
  const simulation = new SimulatedConsortium({
    schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: 1,
    adversaries: new Map([[leader, named('stale-run')]]),
    network: networkPreset('synchronous', { banks: BANKS }),
    suite,
    seed: 1,
    runs: () => [1, 2].map((run) => ({ run, startsMs: datasets.map(() => run) })),
    onOutput: (_, output) => output.type === 'refused' && refused.add(output.code),
  });
  const { sealed, views } = simulation.runEpoch();
  const { header } = sealed[(leader + 1) % BANKS]!.seal;
  expect([simulation.checker.violations, header.run, views]).toEqual([[], 2, 2]);
  expect(header.inputs).not.toContain(leader);
  expect([...refused]).toEqual(['other-run']);
});
