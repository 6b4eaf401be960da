import { chacha20 } from '@noble/ciphers/chacha.js';
import { expect, it } from 'vitest';
import { fillKeyStream } from '../../../src/crypto/hashes/key-stream.js';

it.each([0, 1, 300, 2 ** 31 + 5])(
  'gives the key stream of @noble/ciphers from block %i, short or long',
  (block) => {
    const key = Uint8Array.from({ length: 32 }, (_, i) => 7 * i);
    for (const length of [0, 32, 512, 513, 65_568]) {
      const stream = new Uint8Array(4 + length).subarray(4);
      fillKeyStream(key, block, stream);
      const expected = chacha20(key, new Uint8Array(12), new Uint8Array(length), undefined, block);
      expect(Buffer.from(stream).equals(expected)).toBe(true);
    }
  },
);
