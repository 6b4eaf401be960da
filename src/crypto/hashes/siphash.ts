/**
 * SipHash-2-4 with 128 bits of output (Aumasson, Bernstein, "SipHash: a fast short-input PRF", INDOCRYPT
 * 2012; the 128-bit output is that of the authors' reference code).
 *
 * It is a pseudorandom function for short messages under a 16-byte secret key, and much faster than
 * SHA-256 for them. Sketches evaluate it three times per record. It is NOT a cryptographic hash: anyone who
 * knows the key can find collisions and preimages.
 *
 * Branches and indices depend only on the length, not on the key or message. The JavaScript runtime's
 * optimizations are outside this guarantee.
 *
 * 64-bit words are pairs of 32-bit lanes, low lane first; bytes are little-endian as in the paper.
 */

/** The length of a SipHash key, in bytes. */
export const SIPHASH_KEY_LENGTH = 16;

/** Reads a signed little-endian 32-bit word. Bytes past the end read as zero. */
export function littleEndian32(bytes: Uint8Array, offset: number): number {
  return bytes[offset]! | (bytes[offset + 1]! << 8) | (bytes[offset + 2]! << 16) | (bytes[offset + 3]! << 24);
}

/** Converts a 16-byte key to the four lanes that {@link sipHashLanes} takes. */
export function sipHashKey(key: Uint8Array): Uint32Array {
  const lanes = new Uint32Array(4);
  for (let i = 0; i < 4; i++) lanes[i] = littleEndian32(key, 4 * i);
  return lanes;
}

/**
 * Computes SipHash-2-4-128 of the `length` lanes of `message` that start at lane `from`, and writes four
 * lanes to `out`.
 *
 * This is the inner loop of sketches, so it neither allocates nor checks its arguments.
 * @param key from {@link sipHashKey}
 * @param length in 32-bit lanes, even, at most 2^26
 */
export function sipHashLanes(
  key: Uint32Array,
  message: Uint32Array,
  from: number,
  length: number,
  out: Uint32Array,
): void {
  sipHash(key, message, from, length, 0, length << 26, out);
}

/** Holds the whole words of a short message while {@link sipHashBytes} runs. */
const scratch = new Uint32Array(256);

/**
 * Computes SipHash-2-4-128 of a message of any length into four lanes of `out`, and allocates nothing for a
 * message of up to 1 KiB.
 * @param key from {@link sipHashKey}
 */
export function sipHashBytes(key: Uint32Array, message: Uint8Array, out: Uint32Array): void {
  const length = 2 * (message.length >>> 3);
  const lanes = length <= scratch.length ? scratch : new Uint32Array(length);
  for (let i = 0; i < length; i++) lanes[i] = littleEndian32(message, 4 * i);
  // The tail is read byte by byte, because reading past the end of an array is slow.
  const tail = [0, message.length << 24];
  for (let at = 4 * length; at < message.length; at++) tail[(at >> 2) & 1]! |= message[at]! << (8 * (at & 3));
  sipHash(key, lanes, 0, length, tail[0]!, tail[1]!, out);
  for (let i = 0; i < length; i++) lanes[i] = 0;
}

/**
 * Implements §2.2–2.3 of the paper: the whole words, the last word (tail bytes and length mod 256), then two
 * finalisations.
 */
function sipHash(
  key: Uint32Array,
  message: Uint32Array,
  from: number,
  length: number,
  lastLow: number,
  lastHigh: number,
  out: Uint32Array,
): void {
  // "somepseudorandomlygeneratedbytes" mixed with the key; 0xee marks the 128-bit output.
  let v0 = key[0]! ^ 0x70736575;
  let v0h = key[1]! ^ 0x736f6d65;
  let v1 = key[2]! ^ 0x6e646f6d ^ 0xee;
  let v1h = key[3]! ^ 0x646f7261;
  let v2 = key[0]! ^ 0x6e657261;
  let v2h = key[1]! ^ 0x6c796765;
  let v3 = key[2]! ^ 0x79746573;
  let v3h = key[3]! ^ 0x74656462;

  const words = length >>> 1;
  // Steps below `words` absorb a word of the message, and step `words` the final word. The last two steps
  // each produce half of the output.
  for (let step = 0; step < words + 3; step++) {
    let low = 0;
    let high = 0;
    let rounds = 4;
    if (step <= words) {
      // Signed values keep the runtime in integer arithmetic.
      low = step < words ? message[from + 2 * step]! | 0 : lastLow | 0;
      high = step < words ? message[from + 2 * step + 1]! | 0 : lastHigh | 0;
      rounds = 2;
    } else if (step === words + 1) v2 ^= 0xee;
    else v1 ^= 0xdd;
    v3 ^= low;
    v3h ^= high;
    // 64-bit additions are done in 32-bit halves, because bigints are slow. The low half carries if its
    // unsigned sum is less than an operand.
    for (let round = 0; round < rounds; round++) {
      let sum = (v0 + v1) | 0;
      v0h = (v0h + v1h + Number(sum >>> 0 < v0 >>> 0)) | 0;
      v0 = sum;
      let spare = (v1 << 13) | (v1h >>> 19);
      v1h = ((v1h << 13) | (v1 >>> 19)) ^ v0h;
      v1 = spare ^ v0;
      spare = v0;
      v0 = v0h;
      v0h = spare;

      sum = (v2 + v3) | 0;
      v2h = (v2h + v3h + Number(sum >>> 0 < v2 >>> 0)) | 0;
      v2 = sum;
      spare = (v3 << 16) | (v3h >>> 16);
      v3h = ((v3h << 16) | (v3 >>> 16)) ^ v2h;
      v3 = spare ^ v2;

      sum = (v0 + v3) | 0;
      v0h = (v0h + v3h + Number(sum >>> 0 < v0 >>> 0)) | 0;
      v0 = sum;
      spare = (v3 << 21) | (v3h >>> 11);
      v3h = ((v3h << 21) | (v3 >>> 11)) ^ v0h;
      v3 = spare ^ v0;

      sum = (v2 + v1) | 0;
      v2h = (v2h + v1h + Number(sum >>> 0 < v2 >>> 0)) | 0;
      v2 = sum;
      spare = (v1 << 17) | (v1h >>> 15);
      v1h = ((v1h << 17) | (v1 >>> 15)) ^ v2h;
      v1 = spare ^ v2;
      spare = v2;
      v2 = v2h;
      v2h = spare;
    }
    v0 ^= low;
    v0h ^= high;
    if (step > words) {
      const half = 2 * (step - words - 1);
      out[half] = v0 ^ v1 ^ v2 ^ v3;
      out[half + 1] = v0h ^ v1h ^ v2h ^ v3h;
    }
  }
}
