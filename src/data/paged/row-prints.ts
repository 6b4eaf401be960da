import { SipHasher } from '../../crypto/hashes/siphash.js';

/**
 * Fingerprints of rows as their source gives them: SipHash-2-4-128, under a key that whoever writes rows does not know, of the
 * cells that are read, each after its length and whether it is typed.
 */
export class RowFingerprinter {
  readonly #hasher: SipHasher;
  readonly #units: Uint16Array;

  /** @param key 16 bytes */
  constructor(
    key: Uint8Array,
    private readonly columns: readonly number[],
  ) {
    this.#hasher = new SipHasher(key);
    const { buffer, byteOffset, length } = this.#hasher.message;
    this.#units = new Uint16Array(buffer, byteOffset, 2 * length);
  }

  /** Four words, until the next call; null for a row of more than some 30,000 letters. */
  fingerprint(cells: readonly string[], typed: readonly boolean[] | undefined): Int32Array | null {
    const units = this.#units;
    let at = 0;
    for (const column of this.columns) {
      const text = cells[column]!;
      const { length } = text;
      if (at + length >= units.length) return null;
      units[at++] = 2 * length + (typed?.[column] ? 1 : 0);
      for (let i = 0; i < length; i++) units[at++] = text.charCodeAt(i);
    }
    while (at % 4 !== 0) units[at++] = 0;
    return this.#hasher.hash(at / 4);
  }
}
