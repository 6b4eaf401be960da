import { describe, expect, it } from 'vitest';
import {
  COSTS_PAGE,
  HEADLINES,
  passageOf,
  README,
  withOrigins,
  withPassage,
} from '../../tools/measurements/passages.js';
import { SECTIONS } from '../../tools/measurements/sections.js';
import { textOf } from '../package/documents.js';

describe('the passages that `npm run measure` writes', () => {
  const page = textOf(COSTS_PAGE);

  it('stand once each on the page on costs', () => {
    const marked = [...page.matchAll(/^<!-- Written by `npm run measure -- (.+)`/gm)].map(([, name]) => name);
    expect(marked.sort()).toEqual(Object.keys(SECTIONS).sort());
  });

  it.each(Object.keys(SECTIONS))('can be replaced without a change to the rest: %s', (name) => {
    const renewed = withPassage(page, name, 'It costs $& now.');
    expect(passageOf(renewed, name)).toBe('It costs $& now.');
    expect(withPassage(renewed, name, passageOf(page, name))).toBe(page);
  });

  it('have their commit and machine named once, in a list that is up to date', () => {
    expect(withOrigins(page, Object.keys(SECTIONS))).toBe(page);
    const shown = page.replaceAll(/<!--.*?-->/g, '').match(/commit [\da-f]{7}[^:\n]*/g)!;
    expect(shown).toEqual([...new Set(shown)]);
  });

  it.each(Object.entries(HEADLINES))(
    'include a headline of the README, which follows from %s',
    (name, headlineOf) => {
      expect(passageOf(textOf(README), name)).toBe(headlineOf(passageOf(page, name)));
    },
  );
});
