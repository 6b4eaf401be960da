import fc from 'fast-check';
import { expect, it } from 'vitest';
import { excerpts, visibleText } from '../../../src/report/text/excerpts.js';
import { widthOf } from '../../../src/report/text/layout.js';

it.each([
  ['Alder Ltd', 'Alder Ltd'],
  [' Alder  Ltd ', '␣Alder␣␣Ltd␣'],
  ['Alder␣', 'Alder<U+2423>'],
  ['a\tb\r\n', 'a<TAB>b<CR><LF>'],
  ['\u001b[2J\u00a0\u202e\u2028\ufe0f', '<U+001B>[2J<U+00A0><U+202E><U+2028><U+FE0F>'],
])('shows %j as %s', (text, shown) => expect(visibleText(text)).toBe(shown));

it('cuts texts around their difference only if one is too wide', () => {
  const texts = ['abcde1fghij', 'abcde2fghij'];
  expect(excerpts(texts, 11)).toEqual(texts);
  expect(excerpts(texts, 10)).toEqual(['…cde1fgh…', '…cde2fgh…']);
});

it('keeps ten texts apart and within the width, wherever they differ', () => {
  const text = fc
    .tuple(fc.nat(90), fc.constantFrom('', ' ', '\t', '銀', '😀', '😁'), fc.nat(90))
    .map(([before, mark, after]) => `${'x'.repeat(before)}${mark}${'x'.repeat(after)}`);
  const property = fc.property(fc.uniqueArray(text, { maxLength: 10 }), (texts) => {
    const shown = excerpts(texts, 36, widthOf);
    expect(new Set(shown).size).toBe(texts.length);
    expect(shown.filter((each) => widthOf(each) > 36 || !each.isWellFormed())).toEqual([]);
  });
  fc.assert(property, { numRuns: 100, seed: 1 });
});
