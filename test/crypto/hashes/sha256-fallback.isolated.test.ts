import { createHash, createHmac } from 'node:crypto';
import { expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';

const message = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => (31 * i) & 0xff);
const expected = (length: number): string => createHash('sha256').update(message(length)).digest('hex');

it('gives the same digests and HMACs in a runtime without node:crypto', async () => {
  vi.resetModules();
  const asked = vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined);
  const { hmacSha256, sha256, sha256Each, sha256Pairs, sha256Written } = await import(
    '../../../src/crypto/hashes/sha256.js'
  );
  // The module is looked for once, at the first hash.
  expect(asked).not.toHaveBeenCalled();
  sha256(message(0));
  expect(asked).toHaveBeenCalledWith('node:crypto');
  asked.mockRestore();
  for (const key of [0, 32, 64, 65].map(message))
    expect(toHex(hmacSha256(key, message(99)))).toBe(
      createHmac('sha256', key).update(message(99)).digest('hex'),
    );
  expect(toHex(sha256(message(99)))).toBe(expected(99));
  expect(toHex(sha256Written(99, (memory, at) => memory.set(message(99), at)))).toBe(expected(99));
  const lengths = [5, 70, 3000];
  const out = new Uint8Array(96);
  const write = (index: number, memory: Uint8Array, at: number): number => {
    memory.set(message(lengths[index]!), at);
    return at + lengths[index]!;
  };
  sha256Each(3, write, out);
  expect(lengths.map((_, i) => toHex(out.subarray(32 * i, 32 * (i + 1))))).toEqual(lengths.map(expected));
  const pair = new Uint8Array(32);
  sha256Pairs(message(64), pair);
  expect(toHex(pair)).toBe(
    createHash('sha256')
      .update(Uint8Array.of(1, ...message(64)))
      .digest('hex'),
  );
});
