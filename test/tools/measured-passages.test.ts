import { describe, expect, it } from 'vitest';
import { HEADLINES, README, withHeadlines } from '../../tools/measurements/headlines.js';
import {
  COSTS_PAGE,
  passageOf,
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

  it.each(Object.entries(HEADLINES))('give the README the rows that follow from %s', (name, headlinesOf) => {
    const passage = passageOf(textOf(SECTIONS[name]!.page ?? COSTS_PAGE), name);
    const readme = textOf(README);
    expect(withHeadlines(readme, headlinesOf(passage))).toBe(readme);
  });

  it('replace a row of the README by its first cell, and refuse one that it lacks', () => {
    const table = '| Bytes | 1 | 2 | old |\n| Rounds | 8 | 2 | kept |';
    expect(withHeadlines(table, [['Bytes', '3', '4', 'new']])).toBe(
      '| Bytes | 3 | 4 | new |\n| Rounds | 8 | 2 | kept |',
    );
    expect(() => withHeadlines(table, [['Time', '3', '4', 'new']])).toThrow('Time');
  });
});
