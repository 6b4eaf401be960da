import { describe, expect, it } from 'vitest';
import { RUN_WEAKENINGS, searchRuns } from './runs/search.js';

const BOUNDS = { runs: 3, views: 2 };

describe('runs within an epoch', () => {
  it('never prepare stale or mixed inputs, never decide twice, and can always be finished', () =>
    expect(searchRuns(BOUNDS)).toEqual({ states: 17_589, found: null }));

  it.each(RUN_WEAKENINGS)('have the expected violation if %s', (_, rules, found) =>
    expect(searchRuns(BOUNDS, rules).found).toBe(found),
  );
});
