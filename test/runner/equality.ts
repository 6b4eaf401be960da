// Extends the equality of `expect`. Vitest keeps its testers as long as its process lives, and calls each for every value that it
// compares. They must therefore be added by an imported module, which runs once, and not by a setup file, which runs for each
// test file.
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import type { Base } from '../../src/data/base/base.js';

const isBase = (value: unknown): value is Base =>
  typeof value === 'object' && value !== null && 'summary' in value && 'differencesFrom' in value;

expect.addEqualityTesters([
  // Node.js compares equal bytes at once, and vitest one by one. Whatever is not strictly equal is left to vitest.
  (a, b) => (a instanceof Uint8Array && isDeepStrictEqual(a, b)) || undefined,
  // A base is a handle on its store. Two bases are equal if their summaries are, because the root binds all rows.
  function (a, b) {
    return isBase(a) && isBase(b) ? this.equals(a.summary, b.summary) : undefined;
  },
]);
