// Multiplication in GF(2^8), the field of the erasure code.

/** The field's modulus, x^8 + x^4 + x^3 + x^2 + 1. */
const MODULUS = 0x11d;

/** Returns the table that has the product a·b at index 256a + b. */
export function multiplicationTable(): Uint8Array {
  const table = new Uint8Array(256 * 256);
  for (let a = 0; a < 256; a++)
    for (let b = 1; b < 256; b++) {
      // a·b = x·(a·⌊b/2⌋), plus a if b is odd.
      const doubled = table[256 * a + (b >> 1)]! << 1;
      const reduced = doubled > 255 ? doubled ^ MODULUS : doubled;
      table[256 * a + b] = b & 1 ? reduced ^ a : reduced;
    }
  return table;
}
