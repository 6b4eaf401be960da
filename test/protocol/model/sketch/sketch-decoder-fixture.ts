import { isConcordatError } from '../../../../src/errors/error.js';
import type { Sketch } from '../../../../src/protocol/model/sketch/sketch.js';
import { SketchDecoder } from '../../../../src/protocol/model/sketch/sketch-decoder.js';
import { FIRST_SYMBOLS, symbolsFor } from '../../../../src/protocol/model/sketch/sketch-estimate.js';

export const failureOf = (action: () => unknown): unknown => {
  try {
    action();
  } catch (error) {
    if (isConcordatError(error)) return { ...error.detail };
    throw error;
  }
  return null;
};

/**
 * Decodes as the protocol does: the first symbols, then one request for the rest, which adds at least a
 * sixteenth.
 */
export function exchange(remote: Sketch, local: Sketch): SketchDecoder {
  const decoder = new SketchDecoder(local);
  decoder.add(remote.symbols(0, FIRST_SYMBOLS));
  if (decoder.complete) return decoder;
  const total = Math.max(symbolsFor(decoder.estimate()), (17 / 16) * FIRST_SYMBOLS);
  decoder.add(remote.symbols(FIRST_SYMBOLS, total - FIRST_SYMBOLS));
  return decoder;
}

/**
 * Decodes with as many symbols as it takes. In about one case in a thousand, a single request is not enough.
 */
export function decodeAll(remote: Sketch, local: Sketch): SketchDecoder {
  const decoder = exchange(remote, local);
  while (!decoder.complete) decoder.add(remote.symbols(decoder.received, 50));
  return decoder;
}
