import { describe, expect, it } from 'vitest';
import { LINEAR_ADVERSARIES } from '../../../../campaign/replication/linear/adversaries.js';
import { LINEAR } from '../../../../campaign/replication/linear/engine.js';
import { drawScenarioFor, runReplication } from '../../../../campaign/replication/run.js';

describe('the linear engine in the simulator', () => {
  it('keeps every guarantee in scenarios generated from seeds', () => {
    for (let seed = 1; seed <= 8; seed++)
      expect(runReplication(drawScenarioFor(LINEAR, seed), LINEAR).violations, `seed ${seed}`).toEqual([]);
  });

  it.each(Object.keys(LINEAR_ADVERSARIES))('tolerates %s, which does deviate', (name) => {
    const acted = Array.from({ length: 30 }).some((_, seed) => {
      const fixed = { adversaries: [name], replicas: 4, submissions: 3, interval: 3, pace: 0.1 };
      const verdict = runReplication(drawScenarioFor(LINEAR, seed, fixed), LINEAR);
      expect(verdict.violations, `seed ${seed}`).toEqual([]);
      return verdict.acted.has(name) && (name !== 'equivocate' || verdict.proven.length > 0);
    });
    expect(acted).toBe(true);
  });
});
