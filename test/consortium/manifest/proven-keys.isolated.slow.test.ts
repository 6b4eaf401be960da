// The file has a process of its own, because it fills the memory of proven keys with keys that nobody has proven.
import { beforeAll, expect, it, vi } from 'vitest';
import { MAX_REMEMBERED_KEYS, proveKeysOnce } from '../../../src/consortium/manifest/proven-keys.js';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { loadBls } from '../../../src/crypto/bls/load.js';

let bls: Bls;
beforeAll(async () => {
  bls = await loadBls();
});

function bankOf(byte: number) {
  const secret = new Uint8Array(32).fill(byte);
  return { bls: bls.publicKey(secret), possession: bls.provePossession(secret) };
}

const notProven = (index: number) =>
  expect.objectContaining({ detail: { code: 'BLS_POSSESSION_NOT_PROVEN', index } });

it('verifies only the keys that are new, and returns all in their order', () => {
  const [a, b, c] = [bankOf(1), bankOf(2), bankOf(3)];
  const proveKeys = vi.fn(bls.proveKeys);
  for (const banks of [[a, b], [b, c, a], [c]])
    expect(proveKeysOnce(banks, { proveKeys }).map(({ bytes }) => bytes)).toEqual(
      banks.map((bank) => bank.bls),
    );
  expect(proveKeys.mock.calls.map(([batch]) => batch.length)).toEqual([2, 1]);
});

it('refuses a known key with another proof, and a known proof with another key, every time', () => {
  const [a, b] = [bankOf(4), bankOf(5)];
  proveKeysOnce([a, b], bls);
  const shifted = { bls: Uint8Array.of(...a.bls, a.possession[0]!), possession: a.possession.subarray(1) };
  for (const _ of [1, 2]) {
    expect(() => proveKeysOnce([a, b, { ...a, possession: b.possession }], bls)).toThrow(notProven(2));
    expect(() => proveKeysOnce([a, { ...a, bls: bankOf(6).bls }], bls)).toThrow(notProven(1));
    expect(() => proveKeysOnce([shifted], bls)).toThrow(expect.objectContaining({ code: 'BLS_KEY_INVALID' }));
  }
  b.possession.set(a.possession);
  expect(() => proveKeysOnce([b], bls)).toThrow(notProven(0));
});

it('forgets the oldest key when its memory is full', () => {
  const [key] = proveKeysOnce([bankOf(7)], bls);
  const proveKeys = vi.fn<Bls['proveKeys']>((batch) => batch.map(() => key!));
  const banks = Array.from({ length: MAX_REMEMBERED_KEYS + 1 }, (_, i) => ({
    bls: Uint8Array.of(i >> 8, i),
    possession: new Uint8Array(),
  }));
  expect(proveKeysOnce(banks, { proveKeys })).toEqual(banks.map(() => key));
  proveKeysOnce(banks.slice(1), { proveKeys });
  proveKeysOnce(banks, { proveKeys });
  expect(proveKeys.mock.calls.map(([batch]) => batch.length)).toEqual([banks.length, 1]);
});
