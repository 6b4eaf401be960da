import { describe, expect, it } from 'vitest';
import { OWNER_STRATEGIES } from '../../src/sim/adversaries/adversaries.js';
import { adversaries } from '../../src/sim/index.js';
import { MILD_DAYS, measureDay } from '../../tools/measurements/bad-day-cases.js';
import { COSTS_PAGE, passageOf } from '../../tools/measurements/passages.js';
import { textOf } from '../package/documents.js';

describe('the table that `npm run measure -- bad-days` writes', () => {
  const measurements = passageOf(textOf(COSTS_PAGE), 'bad-days');

  it.each(MILD_DAYS)('has the current figures of seven banks: $name', async (day) => {
    const cells = await measureDay(day, 7);
    expect(measurements.split('\n')).toContain(`| ${cells.join(' | ')} |`);
  });

  it('has ranked as many strategies as there are', () => {
    expect(Number(/^Of all (\d+) strategies/m.exec(measurements)?.[1])).toBe(
      Object.keys(adversaries).length - OWNER_STRATEGIES.length,
    );
  });
});
