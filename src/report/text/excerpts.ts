// Shows the values of a break so that a reader can see how they differ.

import { codePointLabel } from './printable.js';

const WHITE_SPACE: Readonly<Record<string, string>> = { '\t': '<TAB>', '\n': '<LF>', '\r': '<CR>' };

/**
 * Spells out control and invisible characters, and writes `␣` for each space that is not alone between two
 * words.
 */
export function visibleText(text: string): string {
  return text
    .replace(
      /(?! )[\p{Cc}\p{Cf}\p{Z}\p{DI}␣]/gu,
      (character) => WHITE_SPACE[character] ?? codePointLabel(character),
    )
    .replace(/ {2,}|^ | $/g, (spaces) => '␣'.repeat(spaces.length));
}

/** Returns the {@link differingParts} of the {@link visibleText} of each text. */
export function excerpts(
  texts: readonly string[],
  width: number,
  widthOf?: (text: string) => number,
): string[] {
  return differingParts(texts.map(visibleText), width, widthOf);
}

/**
 * Returns the texts as they are if all fit into `width`. Otherwise all are cut down to the places where they
 * first differ, with `…` for the rest. Cutting never makes them equal, even if very many then exceed the width.
 * @param widthOf measures a text; by default, it counts UTF-16 units
 */
export function differingParts(
  whole: readonly string[],
  width: number,
  widthOf = (text: string) => text.length,
): string[] {
  const fits = (text: string): boolean => text.length <= 2 * width && widthOf(text) <= width;
  if (whole.every(fits)) return [...whole];
  // Every pair of texts first differs at a place where two neighbours in sorted order do.
  const sorted = [...new Set(whole)].sort().map((text) => [...text]);
  const places = sorted
    .slice(1)
    .map((text, i) => text.findIndex((character, at) => character !== sorted[i]![at]));
  const centres = places.length > 0 ? places.sort((a, b) => a - b) : [0];
  const characters = whole.map((text) => [...text]);
  for (let margin = width - 2; ; margin = Math.floor(0.9 * margin)) {
    const cut = characters.map((text) => around(text, centres, margin));
    if (margin === 0 || cut.every(fits)) return cut;
  }
}

/** Keeps the characters within `margin` of the centres, which are in ascending order. */
function around(characters: readonly string[], centres: readonly number[], margin: number): string {
  let kept = '';
  let end = 0;
  for (const centre of centres) {
    const start = Math.max(end, centre - margin);
    if (start >= characters.length) break;
    if (start > end) kept += '…';
    end = centre + margin + 1;
    kept += characters.slice(start, end).join('');
  }
  return end < characters.length ? `${kept}…` : kept;
}
