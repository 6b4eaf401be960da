import { createHash } from 'node:crypto';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { encode, u32 } from '../../crypto/encoding/encoding.js';

/**
 * The maximum length of a record in bytes. One step may have to persist a draft and the slices of all
 * dealers.
 */
export const MAX_FRAME = 1 << 30;
/** The bytes before a record: its length, and a checksum of the length. */
export const HEAD = 8;
/** The bytes after a record: its checksum. */
export const TAIL = 16;
/** The smallest unit that a disk writes atomically. */
const SECTOR = 512;
/** The fewest zeros that show an unwritten sector. A shorter run at the edge of a frame may be real data. */
const MIN_ZEROS = 16;

/**
 * A running digest over a file's frames. Each frame's checksums cover all earlier frames, so a lost, repeated
 * or reordered frame is detected as reliably as a modified one.
 */
export class FrameChain {
  #state: Uint8Array;

  /** @param seed the bytes that precede the first frame */
  constructor(seed: Uint8Array) {
    this.#state = digest(seed, new Uint8Array(0));
  }

  /** Returns the frame for the next record. */
  frame(record: Uint8Array): Uint8Array {
    const frame = new Uint8Array(HEAD + record.length + TAIL);
    frame.set(encode(u32, record.length));
    frame.set(this.#headCheck(record.length), 4);
    frame.set(record, HEAD);
    frame.set(digest(this.#state, record).subarray(0, TAIL), HEAD + record.length);
    return frame;
  }

  /** Returns the record length in the next frame's head, or null if the head is invalid. */
  lengthIn(head: Uint8Array): number | null {
    const length = new DataView(head.buffer, head.byteOffset, head.byteLength).getUint32(0);
    return length <= MAX_FRAME && equalBytes(head.subarray(4, HEAD), this.#headCheck(length)) ? length : null;
  }

  /** Returns whether `tail` is the right checksum for the next record. */
  accepts(record: Uint8Array, tail: Uint8Array): boolean {
    return equalBytes(tail, digest(this.#state, record).subarray(0, TAIL));
  }

  /** Moves the chain past a record that was written or accepted. */
  advance(record: Uint8Array): void {
    this.#state = digest(this.#state, record);
  }

  #headCheck(length: number): Uint8Array {
    const bytes = encode(u32, length);
    return createHash('sha256').update('head').update(this.#state).update(bytes).digest().subarray(0, 4);
  }
}

/**
 * Returns whether an invalid last frame is a torn write, which never became durable. The sign is a sector of
 * zeros, left when a file grows before its data is written. Bit rot leaves no such sector.
 *
 * @param bytes the end of the file, from `position` on
 */
export function wasNeverWritten(bytes: Uint8Array, position: number): boolean {
  for (let start = 0; start < bytes.length;) {
    const end = Math.min(bytes.length, start + SECTOR - ((position + start) % SECTOR));
    if (end - start >= MIN_ZEROS && isZero(bytes.subarray(start, end))) return true;
    start = end;
  }
  return false;
}

export function isZero(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}

function digest(state: Uint8Array, record: Uint8Array): Uint8Array {
  const length = encode(u32, record.length);
  return createHash('sha256').update('frame').update(state).update(length).update(record).digest();
}
