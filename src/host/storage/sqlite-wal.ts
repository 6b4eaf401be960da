/**
 * Finds a flipped bit in SQLite's write-ahead log
 * (https://www.sqlite.org/fileformat.html#the_write_ahead_log).
 *
 * SQLite takes the first invalid frame for the end of the log, and silently drops every commit from there on.
 * Valid frames after that one prove nothing, because a power failure can lose unsynced frames in any order.
 * So this module asks instead whether one bit separates the frame from a valid one, which the linear checksum
 * can tell.
 */

import { closeSync, existsSync, openSync, readSync } from '../../system/files.js';

const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;

type Sums = readonly [number, number];

/** Continues SQLite's checksum over the bytes from `start` to `end`. */
function sumsOver(view: DataView, start: number, end: number, sums: Sums, isLittleEndian: boolean): Sums {
  let [first, second] = sums;
  for (let at = start; at < end; at += 8) {
    first = (first + view.getInt32(at, isLittleEndian) + second) | 0;
    second = (second + view.getInt32(at + 4, isLittleEndian) + first) | 0;
  }
  return [first, second];
}

/**
 * Returns whether one flipped bit, in the last `words` words or in the stored sums, explains the difference
 * between stored and computed sums. A word's error grows like Fibonacci numbers from (0, ±2^k), so this runs
 * them backwards.
 */
function isOneBit(first: number, second: number, words: number): boolean {
  let earlier = second;
  let later = (first + second) | 0;
  for (let word = 0; word <= words; word++) {
    if (earlier === 0 && later !== 0 && Math.abs(later & -later) === Math.abs(later)) return true;
    [earlier, later] = [(later - earlier) | 0, earlier];
  }
  return false;
}

/**
 * Returns whether a log has an invalid header or a flipped bit. A missing log has neither.
 *
 * A last frame that begins a transaction is not judged: a kill can leave its header before an old page that
 * differs in one bit, as the file's first page often does. Dropping that frame loses at most one whole
 * commit. Dropping a later frame can leave half of one, if a checkpoint has copied it into the file and
 * SQLite replays earlier commits over it.
 */
export function isWalDamaged(path: string): boolean {
  if (!existsSync(path)) return false;
  const descriptor = openSync(path, 'r');
  const readNext = (view: DataView): boolean => readSync(descriptor, view) === view.byteLength;
  try {
    const header = new DataView(new ArrayBuffer(HEADER_BYTES));
    if (!readNext(header)) return false;
    const isLittleEndian = header.getUint32(0) % 2 === 0;
    let sums = sumsOver(header, 0, 24, [0, 0], isLittleEndian);
    // The header lies within one sector, so it cannot be torn. If it was never written, it is zero, like its
    // sums.
    if (sums[0] !== header.getInt32(24) || sums[1] !== header.getInt32(28)) return true;
    const frame = new DataView(new ArrayBuffer(FRAME_HEADER_BYTES + header.getUint16(10)));
    const isCurrent = (): boolean => frame.getBigUint64(8) === header.getBigUint64(16);
    let beginsTransaction = true;
    while (header.getUint32(0) !== 0 && readNext(frame)) {
      sums = sumsOver(frame, 0, 8, sums, isLittleEndian);
      sums = sumsOver(frame, FRAME_HEADER_BYTES, frame.byteLength, sums, isLittleEndian);
      const first = (frame.getInt32(16) - sums[0]) | 0;
      const second = (frame.getInt32(20) - sums[1]) | 0;
      if (first !== 0 || second !== 0) {
        return (
          isOneBit(first, second, frame.byteLength / 4) &&
          (!beginsTransaction || (readNext(frame) && isCurrent()))
        );
      }
      // The sums do not cover a frame's copy of the salts, but they start from the header's.
      if (!isCurrent()) return true;
      // Only the last frame of a commit states the file's size.
      beginsTransaction = frame.getUint32(4) !== 0;
    }
    return false;
  } finally {
    closeSync(descriptor);
  }
}
