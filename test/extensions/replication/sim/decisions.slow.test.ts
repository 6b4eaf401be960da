import { describe, expect, it } from 'vitest';
import { DecisionChecker } from '../../../../src/extensions/replication/sim/decisions/checker.js';
import { drawDecisionScenario, runDecision } from '../../../campaign/decisions/run.js';

describe('the campaign of decisions', () => {
  it('finds no violation, and reaches every situation that it tracks', () => {
    const verdicts = Array.from({ length: 60 }, (_, i) => runDecision(drawDecisionScenario(i + 1)));
    expect(verdicts.flatMap(({ violations }) => violations)).toEqual([]);
    for (const fact of Object.keys(verdicts[0]!.facts))
      expect(
        verdicts.some(({ facts }) => facts[fact]),
        fact,
      ).toBe(true);
  });

  it('has an invariant checker that reports a conflict exactly when the signed votes suffice for two certificates', () => {
    const checker = new DecisionChecker(
      { id: 'q', subject: '', rule: 'byzantine', threshold: 3, rounds: 3 },
      4,
      new Set([3]),
    );
    for (const [attempt, choice] of [
      [1, 'approve'],
      [2, 'reject'],
    ] as const)
      for (const round of [1, 2, 3])
        for (const bank of [0, attempt]) {
          expect([...checker.violations]).toEqual([]);
          checker.onOpinion(bank, attempt, choice);
          checker.onSigned({ bank, attempt, round, choice, reason: '', signature: new Uint8Array(64) });
        }
    expect([...checker.violations]).toEqual([expect.stringMatching(/^agreement: /)]);
  });
});
