import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { Book } from '../../../src/matching/core/book/book.js';
import type { BookRow } from '../../../src/matching/core/types.js';

/** Returns a book in memory for each party, which has imported that party's rows on day 0. */
export function booksOf(schema: Schema, rowsByParty: ReadonlyMap<string, readonly BookRow[]>): Book[] {
  return [...rowsByParty].map(([name, rows]) => {
    const book = new Book(matchingRules(schema), name);
    book.import({ kind: 'full', rows, digest: '', day: 0 });
    return book;
  });
}
