// Recognises the usual spellings of a setting's words, and finds the word that a mistyped one is nearest to.

import { isObject } from '../../errors/argument.js';
import { columnKey } from './normalise.js';

/** The length to which names are cut before they are compared, which bounds the work. */
const MAX_COMPARED = 64;

/**
 * Returns the candidate that is most similar to one of the `targets`, ignoring case and extra white space, or
 * null if none matches in at least half of its characters.
 */
export function nearestName(candidates: readonly string[], targets: readonly string[]): string | null {
  let nearest: { name: string; share: number } | null = null;
  for (const name of candidates) {
    for (const target of targets) {
      const a = columnKey(name).slice(0, MAX_COMPARED);
      const b = columnKey(target).slice(0, MAX_COMPARED);
      if (a === '') continue;
      const share = editDistance(a, b) / Math.max(a.length, b.length);
      if (share <= 0.5 && share < (nearest?.share ?? 1)) nearest = { name, share };
    }
  }
  return nearest?.name ?? null;
}

/** Returns the end of an error message that suggests a known name, or an empty text if none is similar. */
export function didYouMean(unknown: unknown, known: readonly string[]): string {
  const nearest = typeof unknown === 'string' ? nearestName(known, [unknown]) : null;
  return nearest === null ? '' : `; did you mean "${nearest}"?`;
}

/** Returns a word in lower case, and without the spaces, hyphens, underscores and dots between its parts. */
export const looseForm = (word: string): string => word.toLowerCase().replace(/[-_. ]/g, '');

/** Returns the canonical spelling of a text, or the text itself if it has none. */
export type Speller = (text: string) => string;

/**
 * Returns a speller that recognises words by their {@link looseForm}.
 * @param synonyms the word for each further loose form
 */
export function spellerOf(
  words: readonly string[],
  synonyms: Readonly<Record<string, string>> = {},
): Speller {
  const wordByForm = new Map([
    ...words.map((word) => [looseForm(word), word] as const),
    ...Object.entries(synonyms),
  ]);
  return (text) => (words.includes(text) ? text : (wordByForm.get(looseForm(text)) ?? text));
}

/**
 * Returns JSON in which these members, or the texts in their lists, have their canonical spelling. Anything
 * else is left for the caller to validate.
 */
export function respell<T>(json: T, spellers: Readonly<Record<string, Speller>>): T {
  if (!isObject(json)) return json;
  const changes = Object.entries(spellers).flatMap(([member, speller]) => {
    const spell = (value: unknown): unknown => (typeof value === 'string' ? speller(value) : value);
    const written = json[member];
    if ([written].flat().every((value) => Object.is(spell(value), value))) return [];
    return [[member, Array.isArray(written) ? written.map(spell) : spell(written)]];
  });
  return changes.length === 0 ? json : { ...json, ...Object.fromEntries(changes) };
}

/** Returns the Levenshtein distance between two texts. */
export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      next.push(Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1)));
    }
    row = next;
  }
  return row[b.length]!;
}
