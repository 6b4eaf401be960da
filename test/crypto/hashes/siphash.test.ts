import sodium from 'libsodium-wrappers-sumo';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { sipHashBytes, sipHashKey, sipHashLanes } from '../../../src/crypto/hashes/siphash.js';

const range = (length: number) => Uint8Array.from({ length }, (_, i) => i);
const key = range(16);

function sipHash128(secret: Uint8Array, message: Uint8Array): Uint8Array {
  const out = new Uint32Array(4);
  sipHashBytes(sipHashKey(secret), message, out);
  return new Uint8Array(out.buffer);
}

describe('SipHash-2-4-128', () => {
  it('agrees with libsodium on messages of 0 to 63 bytes, and where the length byte wraps', async () => {
    await sodium.ready;
    for (const length of [...range(64), 255, 256, 257])
      expect(sipHash128(key, range(length))).toEqual(sodium.crypto_shorthash_siphashx24(range(length), key));
  });

  it('gives the same output over lanes of a larger array', () => {
    const message = range(40);
    const lanes = new Uint32Array(message.buffer);
    const out = new Uint32Array(4);
    for (const length of [0, 8, 16, 24, 32]) {
      sipHashLanes(sipHashKey(key), lanes, 2, length / 4, out);
      expect(new Uint8Array(out.buffer)).toEqual(sipHash128(key, message.subarray(8, 8 + length)));
    }
  });

  it('depends on every bit of the key and of the message', () => {
    const message = range(32);
    const outputs = new Set([toHex(sipHash128(key, message))]);
    for (let bit = 0; bit < 128; bit++) {
      const flipped = key.slice();
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      outputs.add(toHex(sipHash128(flipped, message)));
    }
    for (let bit = 0; bit < 256; bit++) {
      const flipped = message.slice();
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      outputs.add(toHex(sipHash128(key, flipped)));
    }
    expect(outputs.size).toBe(1 + 128 + 256);
  });

  it('does not confuse a message with the same message and zero bytes after it', () => {
    const outputs = Array.from({ length: 20 }, (_, length) => toHex(sipHash128(key, new Uint8Array(length))));
    expect(new Set(outputs).size).toBe(20);
  });
});
