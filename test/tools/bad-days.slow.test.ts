import { describe, expect, it } from 'vitest';
import { adversaries } from '../../src/sim/index.js';
import { MILD_DAYS, measureDay } from '../../tools/measurements/bad-day-cases.js';
import { COSTS_PAGE, withBadDays } from '../../tools/measurements/bad-days-excerpt.js';
import { textOf } from '../package/documents.js';

describe('the table that `npm run measure -- bad-days` writes', () => {
  const measurements = textOf('docs/generated/measurements.md');
  const costs = textOf(COSTS_PAGE);

  it('has the rows that the page on costs shows', () => {
    expect(costs).toBe(withBadDays(costs, measurements));
  });

  it('corrects a row of the page on costs that differs', () => {
    const edited = costs.replace('are silent | ', 'are silent | 1');
    expect(edited).not.toBe(costs);
    expect(withBadDays(edited, measurements)).toBe(costs);
  });

  it.each(MILD_DAYS)('has the current figures of seven banks: $name', async (day) => {
    const cells = await measureDay(day, 7);
    expect(measurements.split('\n')).toContain(`| ${cells.join(' | ')} |`);
  });

  it('has ranked as many strategies as there are', () => {
    expect(Number(/^Of all (\d+) strategies/m.exec(measurements)?.[1])).toBe(Object.keys(adversaries).length);
  });
});
