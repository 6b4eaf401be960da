/**
 * The search for the other bank's references in free text, such as remittance information. The text is local, so each
 * bank searches its own and sends only its mentions. Both lists of mentions are an input of the matcher.
 *
 * The other bank chooses the references, so each is a guess at the text. `docs/explanation/matching-security.md` says what
 * it can learn. The search takes at most {@link MAX_LENGTH} look-ups for each character, however many references there are.
 */

import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import type { Value } from '../../../data/schema/value.js';
import { append, mapSides, otherSide, pick, type Side } from '../rows.js';
import type { BothSides, SharedRow } from '../types.js';

/** A row whose text names a reference. Rows are named by their indexes. */
export interface Mention {
  readonly row: number;
  /** A row of the other bank with that reference, or null if the text names an unknown one, or several. */
  readonly named: number | null;
}

/** The length below which a reference would be found by accident. */
const MIN_LENGTH = 5;
/** The length of a reference in ISO 20022. */
const MAX_LENGTH = 35;
/** The most texts that name one payment. A reference in more is a label, such as a customer's number. */
const MAX_TEXTS = 8;

/**
 * Returns the form in which texts are compared, so that `inv 1001`, `INV-1001` and `INV1001` are equal. Only ASCII letters
 * count, because runtimes differ on which other characters are letters, and on their capitals.
 */
const normalised = (text: string): string =>
  text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()).replace(/(?<=[A-Z])[-/._: ](?=\d)/g, '');

/**
 * Matches the markers at which field 86 of MT940 cuts the remittance text, even within a number. The text is in subfields
 * 20 to 29, and goes on in 60 to 63 after those about the payer. Some banks write another character for the `?`.
 */
const CONTINUATION = /[?<>~^](2[1-9]|6[1-3])|([?<>~^]3\d[^?<>~^]*){0,9}[?<>~^]60/g;

/** Returns the shape of a text, in which all digits are alike. */
const shapeOf = (text: string): string => text.replace(/\d/g, '0');

/** Returns whether a reference is searched for. Otherwise the other bank could test for names, or read on word by word. */
const isSearched = (word: string): boolean =>
  word.length >= MIN_LENGTH && word.length <= MAX_LENGTH && /\d/.test(word) && !/\s\D/.test(word);

/** Matches at each place of a shape that lies within a number, such as `10012` or `2026/0417/2`. */
const WITHIN_NUMBER = /(?<=0)[-/.]?0|(?<=0[-/.])0/y;

function cutsNumber(shape: string, at: number): boolean {
  WITHIN_NUMBER.lastIndex = at;
  return WITHIN_NUMBER.test(shape);
}

/**
 * Returns a search for these references. It gives the indexes of the one that a text names, null if it names an unknown
 * one or several, and undefined if nothing in it has such a shape. Where several shapes begin, the longest counts.
 */
function searchFor(references: readonly (string | null)[]): (text: string) => number[] | null | undefined {
  const words = references.map((reference) => normalised(reference ?? ''));
  const rows = new Map<string, number[]>();
  for (const [row, word] of words.entries()) if (isSearched(word)) append(rows, word, row);
  const shapes = new Set([...rows.keys()].map(shapeOf));
  // The beginnings of the shapes rule out most places with one look-up.
  const beginnings = new Set([...shapes].map((shape) => shape.slice(0, MIN_LENGTH)));
  const lengths = [...new Set([...shapes].map(({ length }) => length))].sort((a, b) => b - a);
  return (given) => {
    const text = normalised(given.replace(CONTINUATION, ''));
    const shape = shapeOf(text);
    let named: number[] | undefined;
    for (let at = 0; at < text.length; at++) {
      if (!beginnings.has(shape.slice(at, at + MIN_LENGTH)) || cutsNumber(shape, at)) continue;
      const length = lengths.find(
        (each) => shapes.has(shape.slice(at, at + each)) && !cutsNumber(shape, at + each),
      );
      if (length === undefined) continue;
      const found = rows.get(text.slice(at, at + length));
      if (found === undefined || found !== (named ?? found)) return null;
      named = found;
      at += length - 1;
    }
    return named;
  };
}

/**
 * Searches the texts of the bank on `side` for the other bank's references. A row is searched unless the other bank has
 * its reference too. If it has a reference of its own, its text counts only if it names a row with the same amount,
 * whose reference has another shape.
 *
 * @param rows the shared rows of both banks
 * @param booked returns the row at an index of `rows[side]` with its local fields
 * @returns at most one mention for each row, in the order of the rows
 */
export function findMentions(
  { reference, referenceIn, amount }: MatchingRules,
  rows: BothSides<readonly SharedRow[]>,
  side: Side,
  booked: (index: number) => readonly Value[],
): Mention[] {
  if (reference === null || referenceIn === null) return [];
  const theirs = rows[otherSide(side)];
  const withText = [...rows[side].keys()].filter((row) => booked(row)[referenceIn] !== null);
  if (withText.length === 0) return [];
  const references = theirs.map((values) => values[reference] as string | null);
  const held = new Set(references);
  const ownOf = (row: number) => rows[side][row]![reference] as string | null;
  const searched = withText.filter((row) => ownOf(row) === null || !held.has(ownOf(row)));
  if (searched.length === 0) return [];
  const search = searchFor(references);
  const found = searched.map((row) => search(booked(row)[referenceIn] as string));
  const counts = new Uint32Array(theirs.length);
  for (const others of found) if (others) counts[others[0]!]!++;
  return searched.flatMap((row, at): Mention[] => {
    const others = found[at];
    if (others === undefined) return [];
    // Two references may differ only in what the search ignores.
    const isOne = others && counts[others[0]!]! <= MAX_TEXTS && new Set(pick(references, others)).size === 1;
    const own = ownOf(row);
    if (own === null) return [{ row, named: isOne ? others[0]! : null }];
    if (!isOne || shapeOf(own) === shapeOf(references[others[0]!]!)) return [];
    const hasAmount = others.some((other) => theirs[other]![amount] === rows[side][row]![amount]);
    return hasAmount ? [{ row, named: others[0]! }] : [];
  });
}

/** Returns the reference under which the passes see each row that has a mention, by the row's index. */
export function mentionedReferences(
  { reference }: MatchingRules,
  rows: BothSides<readonly SharedRow[]>,
  mentions: BothSides<readonly Mention[]>,
): BothSides<Map<number, string>> {
  const referenceAt = (side: Side, row: number) => rows[side][row]![reference!] as string | null;
  // No valid text has a lone surrogate, so an unknown reference contradicts all of the other bank's.
  const namedBy = (side: Side, { named }: Mention): string =>
    (named === null ? null : referenceAt(otherSide(side), named)) ?? `\ud800${side}`;
  return mapSides((side) => {
    const namedByOther = new Set(mentions[otherSide(side)].map((each) => namedBy(otherSide(side), each)));
    const references = new Map<number, string>();
    for (const mention of mentions[side]) {
      const own = referenceAt(side, mention.row);
      const named = namedBy(side, mention);
      // Two rows that name each other would only swap their references, so both take the lesser.
      if (own === null || !namedByOther.has(own) || named < own) references.set(mention.row, named);
    }
    return references;
  });
}
