import { SipHasher } from '../../crypto/hashes/siphash.js';

/**
 * Computes fingerprints of unparsed rows: SipHash-2-4-128 over the cells that are read, each prefixed with
 * its length and whether it is typed. The author of the rows must not know the key.
 */
export class RowFingerprinter {
  readonly #hasher: SipHasher;
  readonly #units: Uint16Array;

  /** @param key the secret SipHash key, 16 bytes */
  constructor(
    key: Uint8Array,
    private readonly columns: readonly number[],
  ) {
    this.#hasher = new SipHasher(key);
    const { buffer, byteOffset, length } = this.#hasher.message;
    this.#units = new Uint16Array(buffer, byteOffset, 2 * length);
  }

  /**
   * Returns the fingerprint as four words, valid until the next call, or null for a row of more than about
   * 30,000 characters.
   */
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
