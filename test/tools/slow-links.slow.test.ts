import { expect, it } from 'vitest';
import { advisedDelta, runCase } from '../../tools/measurements/slow-link-cases.js';

it('a first epoch on links that are too slow for Δ takes at most twice the bytes', async () => {
  const terms = { task: 'first epoch', profile: 'private', banks: 4, rows: 100, delta: 1000 } as const;
  const fast = await runCase({ ...terms, kbit: Infinity });
  const slow = await runCase({ ...terms, kbit: 64 });
  expect(slow.bytes).toBeLessThanOrEqual(2 * fast.bytes);
});

it('a node whose link is too slow for Δ names the remedy', async () => {
  const terms = { task: 'new bank', profile: 'shared', banks: 4, rows: 3000 } as const;
  const slow = await runCase({ ...terms, kbit: 256, delta: 1000 });
  expect(slow.warnings.get('link slow')).toContain('concordat node change --delta');
});

it.each([
  ['new bank', 3000],
  ['disputes', 300],
] as const)(
  'the task "%s" takes at most twice the bytes at the advised Δ',
  { tags: 'long' },
  async (task, rows) => {
    const terms = { task, profile: 'shared', banks: 4, rows } as const;
    const fast = await runCase({ ...terms, kbit: Infinity, delta: 1000 });
    const slow = await runCase({ ...terms, kbit: 256, delta: advisedDelta(256) });
    expect(slow.bytes).toBeLessThanOrEqual(2 * fast.bytes);
    expect(slow.warnings.has('link slow')).toBe(false);
  },
);
