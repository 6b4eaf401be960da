import { describe, expect, it } from 'vitest';
import {
  COSTS_PAGE,
  HEADLINES,
  passageOf,
  README,
  SIMULATOR_GUIDE,
  withOrigins,
  withPassage,
} from '../../tools/measurements/passages.js';
import { SECTIONS, sectionsIn } from '../../tools/measurements/sections.js';
import { textOf } from '../package/documents.js';

describe('the passages that `npm run measure` writes', () => {
  const page = textOf(COSTS_PAGE);

  it('stand once each on their page', () => {
    const pages = [COSTS_PAGE, SIMULATOR_GUIDE];
    for (const file of pages) {
      const marked = [...textOf(file).matchAll(/^<!-- Written by `npm run measure -- (.+)`/gm)];
      expect(marked.map(([, name]) => name).sort()).toEqual(sectionsIn(file).sort());
    }
    expect(pages.flatMap(sectionsIn)).toHaveLength(Object.keys(SECTIONS).length);
  });

  it.each(sectionsIn(COSTS_PAGE))('can be replaced without a change to the rest: %s', (name) => {
    const renewed = withPassage(page, name, 'It costs $& now.');
    expect(passageOf(renewed, name)).toBe('It costs $& now.');
    expect(withPassage(renewed, name, passageOf(page, name))).toBe(page);
  });

  it('have their commit and machine named once, in a list that is up to date', () => {
    expect(withOrigins(page, sectionsIn(COSTS_PAGE))).toBe(page);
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
