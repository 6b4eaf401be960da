import { deflateSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../src/crypto/encoding/bytes.js';
import { compress, decompress } from '../../../src/crypto/encoding/compression.js';
import { bytes, encode, varint } from '../../../src/crypto/encoding/encoding.js';
import { Random } from '../../../src/protocol/local/random.js';
import { codeOf } from '../../code-of.js';

describe('compression', () => {
  it('round-trips across blocks, whether or not they shrink', () => {
    const plain = concatBytes(new Random(1).bytes(65_536), new Uint8Array(70_000));
    const compressed = compress(plain);
    expect(compressed.length).toBeLessThan(66_000);
    expect(Buffer.compare(decompress(compressed, plain.length), plain)).toBe(0);
    expect(codeOf(() => decompress(compressed, plain.length - 1))).toBe('ENCODING_TOO_LARGE');
  });

  it('refuses a block that inflates to more or fewer bytes than declared', () => {
    for (const length of [1999, 2001, 500_000]) {
      const block = encode(bytes(2000), deflateSync(new Uint8Array(length)));
      expect(codeOf(() => decompress(concatBytes(encode(varint, 2000), block), 2000))).toBe(
        'ENCODING_NOT_CANONICAL',
      );
    }
  });
});
