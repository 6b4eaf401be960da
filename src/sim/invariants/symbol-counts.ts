import { isConcordatError } from '../../crypto/encoding/error.js';
import { decodeSymbols, MAX_SKETCH_SYMBOLS } from '../../data/sketch/sketch-symbols.js';

/** An upper bound on the number of items in one symbol of any sketch. */
const MAX_SYMBOL_COUNT = 2 ** 30;

/**
 * Returns the item count of each encoded sketch symbol, or null if the bytes are malformed.
 * @param first whether the symbols start at symbol 0, which contains every item
 */
export function symbolCounts(symbols: Uint8Array, first: boolean): readonly number[] | null {
  try {
    const { counts, length } = decodeSymbols(symbols, MAX_SKETCH_SYMBOLS, first ? null : MAX_SYMBOL_COUNT);
    return [...counts.subarray(0, length)];
  } catch (error) {
    if (isConcordatError(error)) return null;
    throw error;
  }
}
