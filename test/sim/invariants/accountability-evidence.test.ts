import { describe, expect, it } from 'vitest';
import { EvidenceChecker } from '../../../src/sim/invariants/accountability.js';
import { FACTS } from './checker-fixture.js';

function judged(holders: readonly number[], timely = true): string[] {
  const alarms: string[] = [];
  const checker = new EvidenceChecker({ ...FACTS, timely }, (guarantee, what) =>
    alarms.push(`${guarantee}: ${what}`),
  );
  for (const bank of holders) checker.onEvidence(bank, 3);
  checker.check();
  return alarms;
}

describe('EvidenceChecker', () => {
  it('raises an alarm for honest banks that do not have a proof which another one has', () => {
    expect(judged([0])).toEqual(['accountability: east, south did not receive the evidence against west']);
    expect(judged([0, 2])).toEqual(['accountability: east did not receive the evidence against west']);
  });

  it('raises no alarm when all have it or nobody, nor where messages may be late', () => {
    expect(judged([0, 1, 2])).toEqual([]);
    expect(judged([])).toEqual([]);
    expect(judged([0], false)).toEqual([]);
  });
});
