import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { REMOVALS } from './consensus/removals.js';
import { PairWorld } from './inclusion/pair.js';
import { CHANGES, RULES } from './inclusion/rules.js';
import { search } from './inclusion/search.js';
import { PAIR_BOUNDS, withChange, withoutRule } from './traces.js';

// `node tools/run.mjs test/model/main.ts golden` regenerates these files.
const golden = (name: string): string =>
  readFileSync(new URL(`../golden/model-${name}.txt`, import.meta.url), 'utf8');

describe('without one rule of consensus', { tags: 'long' }, () => {
  it.each(REMOVALS.filter(({ redundant }) => !redundant))(
    '$name: two values are decided, or unattested contents are prepared',
    (removal) => {
      expect(withoutRule(removal).text).toBe(golden(removal.name));
    },
  );
});

describe('two honest banks among Byzantine ones', () => {
  it.each(['by itself', 'brought in'] as const)(
    'neither omits the other, or the slices that it holds: %s',
    (beginning) => {
      const { found, states } = search(new PairWorld(RULES, beginning, PAIR_BOUNDS));
      expect(found).toBeNull();
      expect(states).toBeGreaterThan(3000);
    },
  );

  it.each(CHANGES)('one is omitted without this rule: $rule', { tags: 'long' }, (change) => {
    expect(withChange(change).text).toBe(golden(`inclusion-${change.name}`));
  });
});
