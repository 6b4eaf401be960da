import { concatBytes, equalBytes } from '../crypto/encoding/bytes.js';
import { hash } from '../crypto/hashes/hash.js';

const LENGTH_BYTES = 4;
const CHECKSUM_BYTES = 8;

/**
 * A simulated write-ahead log: a sequence of frames, each with a length, a checksum and an entry. As on a
 * real disk, a crash can cut off an append at any byte, and recovery reads up to the first incomplete frame.
 */
export class DurableLog {
  /** The completely written entries. They are kept unframed, because framing matters only in a crash. */
  #entries: Uint8Array[] = [];
  /** The bytes that the last interrupted append left on the disk. */
  #tail: Uint8Array = new Uint8Array(0);

  /** Appends entries durably. */
  append(entries: readonly Uint8Array[]): void {
    this.#entries.push(...entries);
  }

  /** Atomically replaces all entries. */
  replace(entries: readonly Uint8Array[]): void {
    this.#entries = [...entries];
    this.#tail = new Uint8Array(0);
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
    const frames = concatBytes(...entries.map(frameOf));
    this.#tail = frames.subarray(0, Math.floor(share * frames.length));
    return wholeFrames(this.#tail).end < this.#tail.length;
  }

  /** Reads the log after a restart, and discards everything after the last complete frame. */
  recover(): Uint8Array[] {
    this.#entries.push(...wholeFrames(this.#tail).entries);
    this.#tail = new Uint8Array(0);
    return [...this.#entries];
  }
}

function frameOf(entry: Uint8Array): Uint8Array {
  const length = new Uint8Array(LENGTH_BYTES);
  new DataView(length.buffer).setUint32(0, entry.length);
  return concatBytes(length, checksum(entry), entry);
}

const checksum = (entry: Uint8Array): Uint8Array => hash('simulation', entry).subarray(0, CHECKSUM_BYTES);

/** Returns the entries of all frames before the first incomplete one, and the offset at which they end. */
function wholeFrames(bytes: Uint8Array): { readonly entries: Uint8Array[]; readonly end: number } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: Uint8Array[] = [];
  for (let at = 0; ; ) {
    const from = at + LENGTH_BYTES + CHECKSUM_BYTES;
    if (from > bytes.length) return { entries, end: at };
    const entry = bytes.slice(from, from + view.getUint32(at));
    const sum = bytes.subarray(at + LENGTH_BYTES, from);
    if (entry.length < view.getUint32(at) || !equalBytes(checksum(entry), sum)) return { entries, end: at };
    entries.push(entry);
    at = from + entry.length;
  }
}
