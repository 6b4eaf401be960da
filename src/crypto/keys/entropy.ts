import { ConcordatError } from '../../errors/error.js';
import { expectAnyBytes } from '../encoding/bytes.js';

/** The minimum length of a seed or key, in bytes. */
const MIN_LENGTH = 32;

/**
 * The fewest distinct values that are accepted. 32 uniform bytes have fewer with a probability below 2^-116.
 */
const MIN_DISTINCT = 8;

/**
 * Returns bytes that should be uniformly random, unless they plainly are not. It catches buffers that were
 * never filled or have been erased, constants, short patterns and counters. It cannot measure entropy: the
 * hash of a weak password passes.
 * @throws `BYTES_NOT_BYTES`, or `RANDOMNESS_DEGENERATE`, also for fewer than 32 bytes.
 */
export function expectRandom(bytes: Uint8Array, argument: string): Uint8Array {
  const values = new Uint8Array(256);
  const steps = new Uint8Array(256);
  for (const [i, byte] of expectAnyBytes(bytes, argument).entries()) {
    values[byte] = 1;
    if (i > 0) steps[(byte - bytes[i - 1]!) & 255] = 1;
  }
  const isVaried = (seen: Uint8Array) => seen.reduce((count, each) => count + each, 0) >= MIN_DISTINCT;
  if (bytes.length >= MIN_LENGTH && isVaried(values) && isVaried(steps)) return bytes;
  const reason =
    bytes.length < MIN_LENGTH ? `has fewer than ${MIN_LENGTH} bytes` : 'is a constant or a simple pattern';
  throw new ConcordatError(
    { code: 'RANDOMNESS_DEGENERATE', argument },
    `"${argument}" must come from a secure random source, but it ${reason}`,
  );
}

/** Returns 32 bytes of the platform's cryptographic randomness. A state machine must never call this. */
export function freshBytes(): Uint8Array {
  return globalThis.crypto.getRandomValues(new Uint8Array(32));
}
