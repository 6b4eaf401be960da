import { type Codec, fixed, throwEncodingError } from './encoding.js';

/** Returns the length in bytes of a bitmap for `size` members. */
export const bitmapLength = (size: number): number => Math.ceil(size / 8);

/** Returns a bitmap in which bit i (least significant first) is set for each member i. */
export function toBitmap(members: Iterable<number>, size: number): Uint8Array {
  const bitmap = new Uint8Array(bitmapLength(size));
  for (const member of members) bitmap[member >> 3]! |= 1 << (member & 7);
  return bitmap;
}

function countBits(byte: number): number {
  let count = 0;
  for (let rest = byte; rest > 0; rest &= rest - 1) count++;
  return count;
}

/** Returns the members of a bitmap, ascending. */
export function fromBitmap(bitmap: Uint8Array, size: number): number[] {
  const members: number[] = [];
  for (let i = 0; i < size; i++) if ((bitmap[i >> 3]! >> (i & 7)) & 1) members.push(i);
  return members;
}

/**
 * Whether `members` is an array of strictly ascending indices below `size`, the canonical form of a set.
 * Accepts any value. A repeated index is rejected because it would be counted twice.
 */
export function areAscending(members: unknown, size: number): members is readonly number[] {
  if (!Array.isArray(members)) return false;
  let last = -1;
  // A loop, because `every` skips the holes of a sparse array.
  for (const member of members) {
    if (!Number.isInteger(member) || member <= last || member >= size) return false;
    last = member;
  }
  return true;
}

/**
 * Returns a codec for a subset of `size` members, in exactly ⌈size/8⌉ bytes. Decoding rejects set padding
 * bits, which would give one set several encodings and inflate a count of bits.
 *
 * @param max the maximum number of members. It is checked before the list is built, because a list takes far
 * more memory than its bitmap.
 */
export function bitmapCodec(size: number, max = size): Codec<number[]> {
  const raw = fixed(bitmapLength(size), 'bitmap');
  return {
    write: (writer, members) => {
      if (!areAscending(members, size)) throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'bitmap' });
      raw.write(writer, toBitmap(members, size));
    },
    read: (reader) => {
      const offset = reader.offset;
      const bitmap = raw.read(reader);
      if (size % 8 !== 0 && bitmap[bitmap.length - 1]! >> (size % 8) !== 0) {
        throwEncodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'bitmap', offset });
      }
      const got = bitmap.reduce((count, byte) => count + countBits(byte), 0);
      if (got > max) throwEncodingError({ code: 'ENCODING_TOO_LARGE', what: 'bitmap', limit: max, got });
      return fromBitmap(bitmap, size);
    },
  };
}
