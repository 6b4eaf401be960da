import { isConcordatError } from '../../crypto/encoding/error.js';
import { decodeSymbols, MAX_SKETCH_SYMBOLS } from '../../data/sketch/sketch-symbols.js';

/** More than any sketch can hold in one symbol. */
const MAX_SYMBOL_COUNT = 2 ** 30;

/**
 * The count in each of these symbols, null when they are none.
 * @param first whether they begin with symbol 0, which holds every item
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
