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

/** Fewest symbols that are tried. */
const MIN_SYMBOLS = 8;

/**
 * How many symbols an amendment has: an amendment goes to every bank, and with the next draft to every bank again, so it has
 * hardly more than list its differences from the records under U. That these are found already is the rule; else there are
 * more than the draft's symbols list, and twice as many are sent as do in 999 cases of 1000, since a bank has no second word in
 * the slot.
 *
 * @param decoder has taken the draft's symbols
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
 * Symbols that an amendment may have, whose sender differs from the records under U on so many keys: an honest bank's have so
 * many at most, but with negligible probability. A liar that pads its own would have all others pass on what it likes.
 */
export function maxRequestSymbols(keys: number): number {
  const sure = symbolsForBound(keys);
  if (sure <= FIRST_SYMBOLS) return sure;
  return Math.max(sure, 2 * symbolsFor(maxEstimate(2 * keys, FIRST_SYMBOLS), FIRST_SYMBOLS));
}

/**
 * Whether the amendments that come with a draft are no longer than the banks that it takes in may need. Also for a bank that is
 * no input, and cannot judge more of them, but passes them on: whatever they list besides the records under U is in rows of
 * the table.
 */
export function areInclusionRequestsBounded(
  { draft, rows }: Pick<DecodedDraft, 'draft' | 'rows'>,
  inclusionRequests: readonly InclusionRequest[],
): boolean {
  const { includedByRequest: amended, commonRecords } = draft.header;
  // Neither the sender's book nor the common records of the draft that it amended have a key that this draft lacks.
  const forBothDatasets = symbolsForBound(2 * (commonRecords + rows.size));
  const bytes = MAX_SYMBOL_LENGTH * Math.min(maxRequestSymbols(rows.size), forBothDatasets);
  return (
    inclusionRequests.length === amended.length &&
    inclusionRequests.every(
      (each) => each.symbols.length <= bytes && each.rows.length <= commonRecords + rows.size,
    )
  );
}
