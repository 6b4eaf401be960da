import { describe, expect, it } from 'vitest';
import { searchRows } from './rows/search.js';
import { ROW_WORLDS } from './rows/worlds.js';

describe.each(Object.entries(ROW_WORLDS))('a disputed row of %s', (_, world) => {
  it('is justified by the honest records among four banks, whichever is Byzantine', () => {
    const { cases, found } = searchRows(world, 4);
    expect(found).toBeNull();
    expect(cases).toBeGreaterThan(100);
  });

  it('can be composed without the guard', () => {
    expect(searchRows(world, 4, false).found ?? searchRows(world, 5, false).found).toMatch(/ gives /);
  });
});
