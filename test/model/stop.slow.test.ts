import { describe, expect, it } from 'vitest';
import { STOP_WEAKENINGS, searchStop } from './stop/search.js';

/** The check of progress adds a second view. `main.ts` also explores that one in full. */
const ONE_VIEW = { banks: 4, faults: 1, views: 1, slots: 2 };

describe('a stop beside a draft, in every state with locks, restarts and withdrawn consents', () => {
  it('needs consents, excludes a seal, and never blocks an honest leader', () => {
    expect(searchStop(ONE_VIEW)).toEqual({
      states: 30_676,
      found: null,
      outcomes: [
        'draft, consents earlier',
        'draft, consents given',
        'draft, consents none',
        'draft, consents withdrawn',
        'stop, consents given',
        'stop, consents withdrawn',
      ],
    });
  });

  it.each(STOP_WEAKENINGS)('fails if %s', (_, rules, violation) => {
    expect(searchStop(ONE_VIEW, rules).found).toBe(violation);
  });
});
