import { describe, expect, it } from 'vitest';
import { AVAILABILITY_WEAKENINGS, searchAvailability } from './base/availability.js';
import { HISTORY_WEAKENINGS, searchHistories } from './base/histories.js';
import { SUCCESSOR_WEAKENINGS, searchSuccessors } from './base/successors.js';

describe('the history of a key over incremental epochs', () => {
  it('counts every bank for its own record, and gives receipts exactly for decided rows', () =>
    expect(searchHistories('shared').found).toBeNull());

  it.each(HISTORY_WEAKENINGS)('has the expected violation if %s', (_, profile, rules, found) =>
    expect(searchHistories(profile, rules).found).toBe(found),
  );
});

describe('a sealed base', () => {
  it.each([1, 2])('is held by f + 1 honest banks, and can always be sealed, with f = %i', (faults) =>
    expect(searchAvailability(faults).found).toBeNull(),
  );

  it.each(AVAILABILITY_WEAKENINGS)('has the expected violation if %s', (_, rules, found) =>
    expect(searchAvailability(1, rules).found).toBe(found),
  );
});

describe('a table under any line of manifests', () => {
  it('fits its manifest, stays confidential, and can be fetched', () =>
    expect(searchSuccessors().found).toBeNull());

  it.each(SUCCESSOR_WEAKENINGS)('has the expected violation if %s', (_, rule, found) =>
    expect(searchSuccessors(rule).found).toBe(found),
  );
});
