import { describe, expect, it } from 'vitest';
import { RECOVERY_WEAKENINGS, SUCCESSORS, searchRecovery } from './recovery/search.js';

describe('the link of a recovery, in every state', () => {
  it.each(SUCCESSORS)(
    'is the only continuation of its manifest, beside a successor with the banks %s',
    (members) => {
      expect(searchRecovery(2, members).found).toBeNull();
    },
  );

  it.each(RECOVERY_WEAKENINGS)('fails if %s', { tags: 'long' }, (_, members, rules, found) => {
    expect(searchRecovery(2, members, rules).found).toBe(found);
  });
});
