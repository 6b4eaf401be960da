import { describe, expect, it } from 'vitest';
import { GENERIC_ADVERSARIES } from '../../../../campaign/replication/generic-adversaries.js';
import { PBFT } from '../../../../campaign/replication/pbft-adversaries.js';
import { drawScenarioFor, runReplication } from '../../../../campaign/replication/run.js';

describe('PBFT with a faulty replica, under crashes, partitions and bad links', () => {
  it.each(Object.keys({ ...PBFT.adversaries, ...GENERIC_ADVERSARIES }))(
    'keeps every guarantee against %s',
    (name) => {
      const fixed = { replicas: 4, submissions: 4, interval: 3, kept: 0, adversaries: [name] };
      let acted = false;
      for (let seed = 1; seed <= 40 && !acted; seed++) {
        const verdict = runReplication(drawScenarioFor(PBFT, seed, fixed), PBFT);
        expect(verdict.violations, `seed ${seed}`).toEqual([]);
        acted = verdict.acted.has(name);
      }
      expect(acted).toBe(true);
    },
  );

  it('loses agreement to f + 1 twins, and the invariant checker reports it', () => {
    const faulty = [0, 1].map((replica) => ({ replica, adversaries: ['twins'] }));
    const run = (seed: number) =>
      runReplication(drawScenarioFor(PBFT, seed, { replicas: 4, clients: 3, byzantine: faulty }), PBFT);
    expect([...Array(30).keys()].some((seed) => run(seed).violations[0]?.startsWith('order:'))).toBe(true);
  });
});
