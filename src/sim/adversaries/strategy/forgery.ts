/** Returns a copy of the bytes with one bit flipped. */
export const flipBit = (bytes: Uint8Array): Uint8Array => {
  const copy = bytes.slice();
  copy[0]! ^= 1;
  return copy;
};

/** Returns a valid scalar that differs from the given one. */
export const otherScalar = (scalar: bigint): bigint => (scalar === 0n ? 1n : scalar - 1n);
