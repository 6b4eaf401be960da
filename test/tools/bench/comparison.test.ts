import { describe, expect, it, vi } from 'vitest';
import { type Context, compareRows, exponent, type Row } from '../../../tools/bench/epochs/comparison.js';
import type { Figures } from '../../../tools/bench/epochs/jobs.js';
import { once } from '../../../tools/bench/epochs/runner.js';
import { SECTIONS } from '../../../tools/bench/epochs/tables.js';
import { withSection } from '../../../tools/bench/sections.js';

/** A build whose costs are a power of the banks, and twice that in the first epoch. */
const growing = (power: number) =>
  vi.fn(async (_: string, options: object): Promise<Figures> => {
    const { banks, disputed = 0 } = options as { banks: number; disputed?: number };
    const bytes = 1000 * banks ** power + 5e6 * disputed;
    const epochs = [2 * bytes, bytes].map((each) => ({ bytes: each, disputed: 1000 * disputed }));
    return { epochs, messages: banks, naiveBytes: 8000, ms: bytes, peakBytes: 2e9 };
  });

function setting(...skipped: string[]) {
  const now = growing(1);
  const context: Context = {
    before: once(growing(2)),
    now: once(now),
    skipped: new Set(skipped),
    scratch: '',
    flights: undefined,
    onFailure: vi.fn(),
  };
  return { context, asked: () => now.mock.calls.map(([, options]) => JSON.stringify(options)) };
}

describe('a comparison of two builds', () => {
  it('shows the second and the first epoch, the ratio, the goal and whether it is met', async () => {
    const table = await compareRows(SECTIONS.bytes.rows, setting().context);
    expect(table).toContain(
      '| 100 kB (first 200 kB) | 10.0 kB (first 20.0 kB) | × 0.100 | ≤ 75.0 kB | met |',
    );
    expect(table).toContain('50 of 1,000 | 5.00 kB (first 10.0 kB) |');
    expect(table).toContain(
      'the flights of 2011-12-01 | not measured | not measured |  | ≤ 1.50 × naive | not measured |',
    );
  });

  it('judges time by its ratio, and memory by its absolute value', async () => {
    const table = await compareRows(SECTIONS.work.rows, setting('million', 'verify').context);
    expect(table).toContain('| 16 s | 4 s | × 0.250 | ratio ≤ × 0.278 | met |');
    expect(table).toContain('| ≤ 1.20 GB | **not met** |');
  });

  it('runs each measurement once, and skips excluded ones in tables and curve fits', async () => {
    const { context, asked } = setting('100x1000');
    expect(await compareRows(SECTIONS.bytes.rows, context)).toContain('| 100 × 1,000 | not measured |');
    expect(await compareRows(SECTIONS.scaling.rows, context)).toContain(
      '| 2.00 (at 4, 10, 31) | 1.00 (at 4, 10, 31) |  |',
    );
    expect(asked()).toEqual([...new Set(asked())]);
    expect(asked().join()).not.toContain('"banks":100');
  });

  it('goes on after a run that failed or gave no number, which meets no goal', async () => {
    const { context } = setting();
    const measures: Row['measure'][] = [
      () => Promise.reject(new Error('no agreement')),
      async () => ({ value: -Infinity }),
    ];
    const rows = measures.map(
      (measure): Row => ({ id: 'a', what: 'a', format: String, goal: { of: 'now', atMost: 1 }, measure }),
    );
    const lines = (await compareRows(rows, context)).split('\n').slice(2);
    expect(lines).toEqual(Array(2).fill('| `a` | a | **failed** | **failed** |  | ≤ 1 | not measured |'));
    expect(context.onFailure).toHaveBeenCalledTimes(4);
  });

  it('finds the exponent of a power', () => {
    expect(exponent([2, 5, 70].map((x) => [x, 9 * x ** 1.5]))).toBeCloseTo(1.5, 10);
  });
});

describe('a section of the results', () => {
  const document = '# A\n\n## B\n\na\n\n# B\n\nb\n\n# B too\n\nc\n';

  it('replaces the section with the same heading, and leaves the others unchanged', () => {
    expect(withSection(document, '# B\n\nnew')).toBe(document.replace('\nb\n', '\nnew\n'));
    expect(withSection(document, '# A\n')).toBe('# A\n\n# B\n\nb\n\n# B too\n\nc\n');
  });

  it('comes last when it is new', () => {
    expect(withSection(document, '# C')).toBe(`${document}\n# C\n`);
    expect(withSection('', '# C')).toBe('# C\n');
  });
});
