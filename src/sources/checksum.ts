/**
 * A running checksum of 52 bits, by which readers compare what reaches no record. It takes a few operations
 * for each character, and allocates nothing. It is not a cryptographic hash, so it must never decide a record
 * or leave the bank.
 */
export class Checksum {
  #low = 0;
  #high = 0;

  /** Returns the checksum of a list of texts. */
  static of(...texts: string[]): number {
    const checksum = new Checksum();
    for (const text of texts) checksum.addText(text);
    return checksum.value;
  }

  /** The checksum of everything that was added, as a whole number below 2^52. */
  get value(): number {
    return (this.#high >>> 12) * 2 ** 32 + (this.#low >>> 0);
  }

  /** Adds the low 32 bits of a whole number. */
  addNumber(word: number): void {
    // The multipliers are those of MurmurHash. Each step can be undone, so the two halves never lose a
    // difference.
    const low = Math.imul((this.#low ^ word) + 0x9e3779b9, 0x5bd1e995);
    const high = Math.imul(this.#high + low, 0x85ebca6b);
    this.#high = high ^ (high >>> 13);
    this.#low = low ^ (this.#high >>> 15);
  }

  addBytes(bytes: Uint8Array): void {
    this.addNumber(bytes.length);
    for (let i = 0; i < bytes.length; i++) this.addNumber(bytes[i]!);
  }

  addText(text: string): void {
    this.addNumber(text.length);
    for (let i = 0; i < text.length; i++) this.addNumber(text.charCodeAt(i));
  }
}

/** Adds a checksum to the sum that a map has for a key. The sum is exact, so the order does not matter. */
export function addToSum<K>(sums: Map<K, number>, key: K, checksum: number): void {
  sums.set(key, ((sums.get(key) ?? 0) + checksum) % 2 ** 52);
}
