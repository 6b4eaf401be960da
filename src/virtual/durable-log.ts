/** The bytes that a frame adds to its entry: a length and a checksum. */
const FRAME_HEADER_BYTES = 12;

/**
 * A simulated write-ahead log: a sequence of frames, each with a length, a checksum and an entry. As on a
 * real disk, a crash can cut off an append at any byte, and recovery reads up to the first incomplete frame.
 */
export class DurableLog {
  /** The completely written entries. They are kept unframed, because framing matters only in a crash. */
  #entries: Uint8Array[] = [];
  /** The entries that the last interrupted append wrote completely. */
  #tail: Uint8Array[] = [];

  /** Appends entries durably. */
  append(entries: readonly Uint8Array[]): void {
    this.#entries.push(...entries);
  }

  /** Atomically replaces all entries. */
  replace(entries: readonly Uint8Array[]): void {
    this.#entries = [...entries];
    this.#tail = [];
  }

  /** The completely written entries. */
  get entries(): readonly Uint8Array[] {
    return this.#entries;
  }

  /**
   * Simulates a crash while these entries are being appended.
   * @param share the fraction of their bytes that reaches the disk, from 0 to 1
   * @returns whether a frame was only partly written
   */
  tear(entries: readonly Uint8Array[], share: number): boolean {
    const total = entries.reduce((sum, { length }) => sum + FRAME_HEADER_BYTES + length, 0);
    let written = Math.floor(share * total);
    this.#tail = [];
    for (const entry of entries) {
      if (written < FRAME_HEADER_BYTES + entry.length) return written > 0;
      written -= FRAME_HEADER_BYTES + entry.length;
      this.#tail.push(entry);
    }
    return false;
  }

  /** Reads the log after a restart, and discards everything after the last complete frame. */
  recover(): Uint8Array[] {
    this.#entries.push(...this.#tail);
    this.#tail = [];
    return [...this.#entries];
  }
}
