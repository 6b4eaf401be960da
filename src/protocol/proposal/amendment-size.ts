import { toHex } from '../../crypto/encoding/bytes.js';
import { KEY_ID_LENGTH } from '../../data/conflict/conflict.js';
import { Sketch } from '../../data/sketch/sketch.js';
import { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import {
  FIRST_SYMBOLS,
  maxEstimate,
  symbolsFor,
  symbolsForBound,
} from '../../data/sketch/sketch-estimate.js';
import { SketchItems } from '../../data/sketch/sketch-items.js';
import type { SketchKey } from '../../data/sketch/sketch-key.js';
import { MAX_SYMBOL_LENGTH } from '../../data/sketch/sketch-symbols.js';
import type { InclusionRequest } from '../wire/view-messages.js';
import type { DecodedDraft } from './reading.js';

/** The smallest number of symbols that an inclusion request is tried with. */
const MIN_SYMBOLS = 8;

/**
 * Returns the number of symbols to put into an inclusion request. The request reaches every bank twice, so it
 * should have barely enough to decode the sender's differences from the common records. Usually the draft's
 * symbols already reveal those. Otherwise it gets twice as many as suffice in 999 of 1,000 cases, because a
 * bank cannot send a second request in the slot.
 *
 * @param decoder a decoder that has received the draft's symbols
 */
export function symbolsToList(key: SketchKey, decoder: SketchDecoder): number {
  if (!decoder.complete) return 2 * symbolsFor(decoder.estimate(), decoder.received);
  const { localOnly, remoteOnly, received } = decoder;
  const [mine, theirs] = [localOnly, remoteOnly].map(
    (items) => new Sketch(SketchItems.fromItems(key, items)),
  );
  let count = MIN_SYMBOLS;
  for (; count < received; count *= 2) {
    const few = new SketchDecoder(mine!);
    few.add(theirs!.symbols(0, count));
    if (few.complete) break;
  }
  const keys = new Set([...localOnly, ...remoteOnly].map((item) => toHex(item.subarray(0, KEY_ID_LENGTH))));
  return Math.min(count, symbolsForBound(keys.size));
}

/**
 * Returns the most symbols that an inclusion request may have if its sender differs from the common records
 * on `keys` keys. An honest bank exceeds it with negligible probability. Without the bound, a Byzantine bank
 * could pad its request and have all banks relay it.
 */
export function maxRequestSymbols(keys: number): number {
  const sure = symbolsForBound(keys);
  if (sure <= FIRST_SYMBOLS) return sure;
  return Math.max(sure, 2 * symbolsFor(maxEstimate(2 * keys, FIRST_SYMBOLS), FIRST_SYMBOLS));
}

/**
 * Whether the inclusion requests of a draft are no longer than their senders can need. A bank that is not an
 * input cannot check more than this, but relays them. The bound holds because all of a sender's differences
 * from the common records are rows of the conflict table.
 */
export function areInclusionRequestsBounded(
  { draft, rows }: Pick<DecodedDraft, 'draft' | 'rows'>,
  inclusionRequests: readonly InclusionRequest[],
): boolean {
  const { includedByRequest: included, commonRecords } = draft.header;
  // Every key of the sender, and of the common records of the earlier draft that it answered, is in this
  // draft.
  const forBothDatasets = symbolsForBound(2 * (commonRecords + rows.size));
  const bytes = MAX_SYMBOL_LENGTH * Math.min(maxRequestSymbols(rows.size), forBothDatasets);
  return (
    inclusionRequests.length === included.length &&
    inclusionRequests.every(
      (each) => each.symbols.length <= bytes && each.rows.length <= commonRecords + rows.size,
    )
  );
}
