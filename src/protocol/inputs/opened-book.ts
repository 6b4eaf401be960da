import { equalBytes } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { ReadDraft } from '../context/reading.js';
import type { DraftHeader } from '../drafts/draft.js';
import type { KeyedRecords } from '../slices/own-data.js';

/**
 * Digest of the key ids of a book, whatever their order: what a leader says of its records before it sees those of others.
 *
 * Of ids, not of whole items: attesters recompute it from U and the leader's column, and the table shows no digest of many
 * versions. And of all of them under one hash: a digest that adds up, as a sketch does, could be met by other books.
 *
 * @param salt `draftSalt` of the view: who is shown the Open alone as evidence could else test guesses of the whole book
 * @param ids 8 bytes each in hex, distinct
 * @param more further ids, as numbers
 */
export function bookDigest(
  salt: Uint8Array,
  ids: readonly string[],
  more: BigUint64Array = new BigUint64Array(),
): Uint8Array {
  const sorted = new BigUint64Array(more.length + ids.length);
  sorted.set(more);
  sorted.set(
    ids.map((id) => BigInt(`0x${id}`)),
    more.length,
  );
  sorted.sort();
  const bytes = new DataView(sorted.buffer);
  for (let i = 0; i < sorted.length; i++) bytes.setBigUint64(8 * i, sorted[i]!);
  return hash('opened-book', salt, new Uint8Array(bytes.buffer));
}

/**
 * Whether a draft has its leader hold the keys that it opened the view with, and no others. Only for inputs that have found
 * the rest of the draft right: what is under U they hold themselves.
 */
export function isOpenedBook(
  { inputs }: Pick<DraftHeader, 'inputs'>,
  leader: number,
  book: Uint8Array,
  { salt, own, rows }: { readonly salt: Uint8Array; readonly own: KeyedRecords } & Pick<ReadDraft, 'rows'>,
): boolean {
  const place = inputs.indexOf(leader);
  if (place < 0) return true; // it claims nothing
  const common = own.idsWithout(rows.keys());
  const claimed = [...rows].flatMap(([id, row]) => (row.column[place]! > 0 ? [id] : []));
  return equalBytes(bookDigest(salt, claimed, common), book);
}
