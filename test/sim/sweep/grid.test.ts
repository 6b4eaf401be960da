import { describe, expect, it } from 'vitest';
import { planGrid } from '../../../src/sim/sweep/grid.js';

describe('the grid of a sweep', () => {
  it('has every combination, with numbers in ascending order', () => {
    const { points } = planGrid({ banks: [10, 4], records: [100, 20] });
    expect(points.map(({ banks, records }) => `${banks}/${records}`)).toEqual([
      '4/20',
      '4/100',
      '10/20',
      '10/100',
    ]);
  });

  const many = Array.from({ length: 400 }, (_, i) => i + 1);
  it.each<[object, string]>([
    [{ banks: 4 }, 'banks is not a list'],
    [{ records: [] }, 'records is an empty list'],
    [{ records: [5, 5] }, 'records lists 5 twice'],
    [{ records: [null] }, 'records lists null'],
    [{ banks: [4, 1.5] }, 'banks is 1.5, not a whole number'],
    [{ divergence: [2] }, 'divergence is 2, not a share'],
    [{ divergence: [0.6], disputed: [0, 0.6] }, 'add up to more than 1'],
    [{ profile: ['secret'] }, 'profile is "secret", not one of'],
    [{ banks: [3], profile: ['private'] }, 'private protects nothing'],
    [{ banks: [3, 4], adversaries: ['silent'] }, '1 strategy for 0 Byzantine banks among 3'],
    [{ adversaries: [['silent', 'falsify']] }, '2 strategies for 1 Byzantine bank among 4'],
    [{ adversaries: ['silent', { name: 'silent', attack: () => [] }] }, 'adversaries lists silent twice'],
    [{ faults: [1] }, 'faults is'],
    [{ faults: 2 }, '4 banks tolerate at most 1'],
    [{ faults: 0, profile: ['private'] }, 'private protects nothing'],
    [{ banks: [7], faults: 1, adversaries: [['silent', 'falsify']] }, '2 strategies for 1 Byzantine bank'],
    [{ banks: [4], faults: 0, adversaries: ['silent'] }, 'allow more Byzantine banks'],
    [{ banks: [3], adversaries: ['silent'] }, 'f = 1 needs 4 banks'],
    [{ network: 'slow' }, 'network is "slow", not one of'],
    [{ latencyMs: -1 }, 'latencyMs is -1'],
    [{ adversaries: ['nobody'] }, 'no adversary is called "nobody"'],
    [{ adversaries: ['equivocat'] }, 'did you mean "equivocate"?'],
    [{ epochs: 0 }, 'epochs is 0'],
    [{ churn: 2 }, 'churn is 2, not a share'],
    [{ statistics: ['all'] }, 'statistics is "all"'],
    [{ epochs: 10_000 }, 'force is needed'],
    [{ bank: [4] }, 'bank is not an option'],
    [{ records: many, divergence: many.map((i) => i / 400), force: true }, '480,000 runs'],
  ])('refuses bad options (%#)', (options, message) => {
    expect(() => planGrid(options)).toThrow(message);
  });

  it('needs no force for a small table among up to 256 banks, with and without a dispute', () => {
    expect(planGrid({ banks: [64, 100, 256], records: [100], disputed: [0, 0.01] }).points).toHaveLength(6);
  });

  it('is refused with an estimate if it is too large, unless it is forced', () => {
    const large = { banks: [100], records: [1_000_000] };
    expect(() => planGrid(large)).toThrow(
      /^force is needed .* 1 run would take roughly \d+ \w+ of processor time/,
    );
    expect(planGrid({ ...large, force: true }).points).toHaveLength(1);
  });
});
