import fc from 'fast-check';
import { expect } from 'vitest';
import type { Base } from '../src/data/base/base.js';
import { IS_LONG } from './sweep.js';

// A fixed seed makes the result of a commit reproducible. The long run draws new cases, and fast-check prints
// the seed of a failure.
if (process.env.SEED || !IS_LONG) fc.configureGlobal({ seed: Number(process.env.SEED ?? 1) });

// A base is a handle on its store. Two bases are equal if their summaries are, because the root binds all rows.
const isBase = (value: unknown): value is Base =>
  typeof value === 'object' && value !== null && 'summary' in value && 'differencesFrom' in value;
expect.addEqualityTesters([
  function (a, b) {
    return isBase(a) && isBase(b) ? this.equals(a.summary, b.summary) : undefined;
  },
]);
