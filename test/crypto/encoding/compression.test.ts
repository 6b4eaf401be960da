import { constants, deflateRawSync } from 'node:zlib';
import { deflateSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../src/crypto/encoding/bytes.js';
import { compress } from '../../../src/crypto/encoding/compression.js';
import { decompress } from '../../../src/crypto/encoding/decompression.js';
import { bytes, encode, varint } from '../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { Random } from '../../../src/virtual/random.js';
import { codeOf } from '../../code-of.js';

/** Inflates one block that claims to stand for `length` bytes. */
const inflate = (block: Uint8Array, length: number): Uint8Array =>
  decompress(concatBytes(encode(varint, length), encode(bytes(length), block)), length);

/** Returns 65,536 bytes: noise, then letters of skewed frequency, then copies of every length and distance. */
function sample(random: Random): Uint8Array {
  const plain = new Uint8Array(65_536);
  plain.set(random.bytes(9000).map((byte, i) => (i < 3000 ? byte : Math.clz32(byte))));
  for (let at = 9000, length = 3; at < plain.length; at += length++ % 300) {
    const from = at - 1 - random.int(2 ** random.int(16) % at || 1);
    plain.copyWithin(at, from, from + length);
  }
  return plain;
}

describe('compression', () => {
  it('round-trips across blocks, whether or not they shrink', () => {
    const plain = concatBytes(new Random(1).bytes(65_536), new Uint8Array(70_000));
    const compressed = compress(plain);
    expect(compressed.length).toBeLessThan(66_000);
    expect(Buffer.compare(decompress(compressed, plain.length), plain)).toBe(0);
    expect(codeOf(() => decompress(compressed, plain.length - 1))).toBe('ENCODING_TOO_LARGE');
  });

  it('inflates the stored, fixed and dynamic sections of two compressors', () => {
    const plain = sample(new Random(2));
    const head = deflateRawSync(plain.subarray(0, 999), { level: 0, finishFlush: constants.Z_SYNC_FLUSH });
    for (const block of [
      deflateSync(plain),
      deflateRawSync(plain),
      deflateRawSync(plain, { strategy: constants.Z_FIXED }),
      concatBytes(head, deflateSync(plain.subarray(999))),
    ])
      expect(Buffer.compare(inflate(block, plain.length), plain)).toBe(0);
  });

  it('refuses a block that inflates to more or fewer bytes than declared', () => {
    for (const length of [1999, 2001, 500_000])
      expect(codeOf(() => inflate(deflateSync(new Uint8Array(length)), 2000))).toBe('ENCODING_NOT_CANONICAL');
  });

  it('refuses a block of more than 16 sections, because the codes of each one cost work', () => {
    const withEmptySections = (count: number) =>
      concatBytes(...Array(count).fill(Uint8Array.of(0, 0, 0, 255, 255)), deflateSync(new Uint8Array(2000)));
    expect(inflate(withEmptySections(15), 2000)).toHaveLength(2000);
    expect(codeOf(() => inflate(withEmptySections(16), 2000))).toBe('ENCODING_NOT_CANONICAL');
  });

  it('refuses a truncated block, and fails on a damaged one only with a typed error', () => {
    const block = deflateSync(sample(new Random(3)).subarray(8800, 9400));
    for (let at = 0; at < block.length; at++) {
      expect(unlessRefused(() => inflate(block.subarray(0, at), 600))).toBeNull();
      const damaged = block.with(at, block[at]! ^ (1 << (at % 8)));
      expect(unlessRefused(() => inflate(damaged, 600))?.length ?? 600).toBe(600);
    }
  });
});
