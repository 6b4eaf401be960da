import { expectRandom } from '../keys/entropy.js';

/** The most bytes that one call of `getRandomValues` may fill. */
const MAX_DRAW = 65_536;

/**
 * Draws bytes from the platform's secure random source.
 * @throws `RANDOMNESS_DEGENERATE` if the source is a stub that does not fill its buffer.
 */
export function randomBytes(length: number): Uint8Array {
  // The check needs 32 bytes, so shorter requests draw more.
  const bytes = new Uint8Array(Math.max(length, 32));
  for (let from = 0; from < bytes.length; from += MAX_DRAW) {
    globalThis.crypto.getRandomValues(bytes.subarray(from, from + MAX_DRAW));
  }
  expectRandom(bytes.subarray(0, 32), 'crypto.getRandomValues');
  return bytes.subarray(0, length);
}
