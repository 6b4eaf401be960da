import { expect, it } from 'vitest';
import { sealedBy } from '../guarantees/guarantees-facts.js';
import { runCell } from '../guarantees/observed-simulation.js';

function run(strategy: string, banks: number, leads: boolean) {
  const seen = runCell({ banks, seed: 1, mix: [strategy], statistics: 'leader', leads });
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

it.each([
  'false-sum',
  'slandered-opening',
  'misquoted-commitment',
  'misquoted-non-attester',
  'withheld-commitment',
])('%s loses its view, and the next has totals over all banks', (strategy) => {
  const { seal, outcome } = sealedBy(run(strategy, 4, true));
  expect(seal.header.slot.view).toBe(1);
  expect(outcome!.statistics!.banks).toHaveLength(4);
});

it('misquoted-non-attester gets as far as its proposal, for which no honest bank votes', () => {
  const { sent, received } = run('misquoted-non-attester', 4, true).byzantine[0]!;
  const { slot } = sent.flatMap(({ message }) => (message.type === 'proposal' ? [message] : []))[0]!;
  const voted = received.flatMap(({ message }) => (message.type === 'vote' ? [message.slot] : []));
  expect(voted).not.toContainEqual(slot);
});

it('swapped-sum leaves all honest banks with the same totals', () => {
  const { honest, record } = run('swapped-sum', 4, true);
  expect(new Set(honest.map((bank) => record.sealed[bank]!.outcome!.statistics!.totals.join())).size).toBe(1);
});
