import { createHash } from 'node:crypto';
import { expect, it, onTestFinished, vi } from 'vitest';

it.each(['with', 'without'])('gives the digest as a plain array %s node:crypto', async (runtime) => {
  vi.resetModules();
  const asked = vi.spyOn(process, 'getBuiltinModule');
  onTestFinished(() => asked.mockRestore());
  if (runtime === 'without') asked.mockReturnValue(undefined);
  const { sha512 } = await import('../../../src/crypto/hashes/sha512.js');
  for (const length of [0, 111, 112, 300]) {
    const message = new Uint8Array(length).fill(7);
    expect(sha512(message)).toStrictEqual(new Uint8Array(createHash('sha512').update(message).digest()));
  }
  expect(asked).toHaveBeenCalledWith('node:crypto');
});
