import { describe, expect, it } from 'vitest';
import { type Campaign, CampaignRunner } from './campaign.js';

/** A campaign whose scenarios are numbers. Those from 1000 on fail, and even ones count as a view change. */
const NUMBERS: Campaign<number> = {
  draw: (seed) => seed,
  run: (n) => ({
    violations: n >= 1000 ? [`agreement: ${n}`] : [],
    coverage: { 'a view change': n % 2 === 0 },
  }),
  smaller: (n) => [n - 1],
  maxShrinkRuns: 100,
  minCoverage: { 'a view change': 0.3 },
  variants: { names: ['even', 'odd'], of: (n) => (n % 2 === 0 ? 'even' : 'odd') },
};

/** Runs the first `count` of these scenarios as a range of seeds. The others follow that range. */
async function run(scenarios: readonly number[], count = scenarios.length) {
  const lines: string[] = [];
  const runner = new CampaignRunner({ ...NUMBERS, draw: (seed) => scenarios[seed]! }, 'campaign', (line) =>
    lines.push(line.trim()),
  );
  await runner.runSeeds(0, count - 1);
  return { passed: runner.finish(), lines };
}

describe('the campaign runner', () => {
  it('passes when no run fails and the coverage suffices', async () => {
    const { passed, lines } = await run(Array.from({ length: 500 }, (_, i) => i));
    expect(lines.at(-1)).toBe('500 passed, 0 failed');
    expect(passed).toBe(true);
  });

  it('prints commands that repeat a failure and its smallest form', async () => {
    const { passed, lines } = await run([1, 1010]);
    expect(lines).toContain('campaign --seeds 1');
    expect(lines).toContain("campaign --scenario '1000'");
    expect(lines.at(-1)).toBe('1 passed, 1 failed');
    expect(passed).toBe(false);
  });

  it('fails a long campaign in which a situation is too rare', async () => {
    const { passed, lines } = await run([...Array(141).fill(1), ...Array(100).fill(2)], 100);
    expect(lines).toContain('with a view change: 29.5 % (59 of 200), which is too few');
    expect(passed).toBe(false);
  });

  it('goes on with the next seeds until a rare situation has its share of all runs', async () => {
    const { passed, lines } = await run([...Array(75).fill(1), ...Array(125).fill(2)], 100);
    expect(lines).toContain('went on to seed 107, for situations that were too rare');
    expect(passed).toBe(true);
  });

  it('fails a long campaign that never draws a variant', async () => {
    const { passed, lines } = await run(Array(500).fill(2));
    expect(lines).toContain('variant odd: 0, which is too few');
    expect(passed).toBe(false);
  });
});
