import { expect, it } from 'vitest';
import { calm } from '../../campaign/epochs/calm-scenario.js';
import { EpochCampaign } from '../../campaign/epochs/run.js';
import { sealedBy } from '../guarantees/guarantees-facts.js';
import { runCell, suite } from '../guarantees/observed-simulation.js';

function run(strategy: string, banks: number, leads: boolean, disputed = 0.1) {
  const seen = runCell({ banks, seed: 1, mix: [strategy], statistics: 'leader', leads, disputed });
  expect(seen.violations).toEqual([]);
  expect(seen.byzantine[0]!.deviated).toBe(true);
  return seen;
}

it.each([
  ['bad-opening', 4],
  ['overlong-opening', 4],
  ['cancelling-openings', 7],
])('%s costs no view, and its banks are no inputs', (strategy, banks) => {
  const seen = run(strategy, banks, false);
  expect(seen.record.views).toBe(1);
  expect(sealedBy(seen).inputs).toEqual(seen.honest);
});

it.each(['false-sum', 'slandered-opening', 'misquoted-commitment'])(
  '%s loses its view, and the next has totals over all banks',
  (strategy) => {
    const { seal, outcome } = sealedBy(run(strategy, 4, true));
    expect(seal.header.slot.view).toBe(1);
    expect(outcome!.statistics!.banks).toHaveLength(4);
  },
);

it.each([
  ['misquoted-commitment', false],
  ['misquoted-non-attester', true],
])('%s gets the other banks to attest a shortened commitment, but loses its view', (strategy, isProposed) => {
  const seen = run(strategy, 4, true, 0);
  const { sent, received } = seen.byzantine[0]!;
  const votes = received.filter(({ message }) => message.type === 'vote' && message.slot.view === 0);
  expect(votes.map(({ message }) => message)).toMatchObject([{ slot: { index: 0 } }, { slot: { index: 0 } }]);
  expect(sent.some(({ message }) => message.type === 'proposal')).toBe(isProposed);
  expect(sealedBy(seen).seal.header.slot.view).toBe(1);
});

it('swapped-sum leaves all honest banks with the same totals', () => {
  const { honest, record } = run('swapped-sum', 4, true);
  expect(new Set(honest.map((bank) => record.sealed[bank]!.outcome!.statistics!.totals.join())).size).toBe(1);
});

it('withheld-commitment acts only as the leader of a later view, and violates no guarantee', () => {
  const campaign = new EpochCampaign(suite);
  const actsAs = (bank: number): boolean => {
    const { violations, acted } = campaign.run({
      ...calm,
      firstLeader: 0,
      partitions: [{ fromMs: 0, untilMs: 200, groups: [[0], [1, 2, 3]] }],
      byzantine: [{ bank, strategies: ['withheld-commitment'], trigger: { kind: 'always' } }],
    });
    expect(violations).toEqual([]);
    return acted.has('withheld-commitment');
  };
  expect(actsAs(0)).toBe(false);
  expect([1, 2, 3].some(actsAs)).toBe(true);
});
