// Turns text into the terms of the site's search. The index and the queries must use the same function.
import lunr from 'lunr';

/** Longer words are digests and test vectors, for which nobody searches. */
const MAX_WORD_LENGTH = 40;
/** The code point of the full-width digit zero. */
const FULL_WIDTH_ZERO = 0xff10;

/**
 * lunr identifies a node of its word graph by joining the labels of its edges with the numbers of their targets. If a
 * label is a digit, two nodes can get the same name. The graph then gains words that the index lacks, and a search that
 * reaches one of them throws. Full-width digits cannot be confused with those numbers.
 */
const withFullWidthDigits = (word) =>
  word.replaceAll(/[0-9]/g, (digit) => String.fromCodePoint(FULL_WIDTH_ZERO + Number(digit)));

/** Splits text into words. A name such as `verifySeal` or `LOG_LOCKED` counts both whole and in its parts. */
const wordsOf = (text) =>
  (text.match(/[\p{L}\p{N}_]+/gu) ?? [])
    .filter((name) => name.length <= MAX_WORD_LENGTH)
    .flatMap((name) => {
      const parts = name.split(/_|(?<=\p{Ll})(?=\p{Lu})/u).filter(Boolean);
      return parts.length > 1 ? [name, ...parts] : parts;
    })
    .map((word) => word.toLowerCase());

/** Returns the stems of the words of a text, without common words such as "a" and "how". */
export const termsOf = (text) =>
  wordsOf(text)
    .filter((word) => lunr.stopWordFilter(new lunr.Token(word)))
    .map((word) => withFullWidthDigits(lunr.stemmer(new lunr.Token(word)).toString()));
