// Ranks the entries of the site's index for a query. `search.mjs` builds that index.
import lunr from 'lunr';
import { termsOf } from './search-terms.js';

const MAX_RESULTS = 10;
/** The weight of a word that only begins with the query's last word, which the reader may still be typing. */
const UNFINISHED_WORD_WEIGHT = 0.3;
/** The weight of an entry whose title begins with the whole query. */
const BEGUN_TITLE_WEIGHT = 3;
/** The weight of a page's second-best section, so that a page about a subject beats one that only mentions it. */
const SECOND_SECTION_WEIGHT = 0.3;

/**
 * Returns a function that finds the best pages for a query, and gives the best entry of each. A query is plain text, in
 * which no character is an operator. The row that explains an error code comes first if the query is that code, and
 * then any page whose title, or a synonym of it, is the query.
 */
export function createSearch({ entries, index: serialised }) {
  const index = lunr.Index.load(serialised);
  return (query) => {
    const typed = lettersOf(query);
    if (typed === '') return [];
    const pages = entries.filter(({ url }) => !url.includes('#'));
    const titled = ['title', 'alias', 'synonyms'].flatMap((name) =>
      pages.filter((page) => [page[name] ?? []].flat().map(lettersOf).includes(typed)),
    );
    const explaining = entries.flatMap(({ codes = [], ...entry }) =>
      codes
        .filter((code) => lettersOf(code) === typed)
        .map((code) => ({ ...entry, url: `${pageOf(entry)}#${code}`, heading: code })),
    );
    const exact = [...new Set([...explaining, ...titled])];

    const matches = scoredMatches(index, query).map(({ ref, score }) => {
      const entry = entries[ref];
      return { entry, score: lettersOf(entry.title).startsWith(typed) ? score * BEGUN_TITLE_WEIGHT : score };
    });
    const ranked = bestOfEachPage(matches).filter(
      (entry) => !exact.some((own) => pageOf(own) === pageOf(entry)),
    );
    return [...exact, ...ranked].slice(0, MAX_RESULTS);
  };
}

/** Drops case, spaces and punctuation, so that "verify seal" equals the name `verifySeal`. */
const lettersOf = (text) => text.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '');

const pageOf = ({ url }) => url.split('#')[0];

/** Scores the entries that have any word of the query. Each score is scaled by the share of the words that it has. */
function scoredMatches(index, text) {
  const terms = [...new Set(termsOf(text))];
  if (terms.length === 0) return [];
  const last = terms.at(-1);
  const isUnfinished = terms.length === 1 || !Object.hasOwn(index.invertedIndex, last);
  const matches = index.query((query) => {
    query.term(terms);
    if (isUnfinished) query.term(`${last}*`, { boost: UNFINISHED_WORD_WEIGHT });
  });
  return matches.map(({ ref, score, matchData }) => {
    const matched = Object.keys(matchData.metadata);
    const found = terms.filter((term) => matched.some((word) => word.startsWith(term)));
    return { ref, score: (score * found.length) / terms.length };
  });
}

function bestOfEachPage(matches) {
  const pages = new Map();
  for (const match of matches.toSorted((a, b) => b.score - a.score)) {
    const page = pageOf(match.entry);
    pages.set(page, [...(pages.get(page) ?? []), match]);
  }
  return [...pages.values()]
    .map(([best, second]) => ({ ...best, score: best.score + SECOND_SECTION_WEIGHT * (second?.score ?? 0) }))
    .sort((a, b) => b.score - a.score)
    .map(({ entry }) => entry);
}
