import { expect, it } from 'vitest';
import { isCaching } from '../runner/cache.js';

it('the tests of the cryptography take no result from the cache of the other tests', () => {
  expect(isCaching()).toBe(false);
});
