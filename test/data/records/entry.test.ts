import { expect, it } from 'vitest';
import { PackedEntry } from '../../../src/data/records/entry.js';
import { MAX_RECORD_BYTES } from '../../../src/data/schema/record.js';

const plainEntry = (length: number, seed: number) => ({
  keyDigest: new Uint8Array(32).fill(seed),
  digest: new Uint8Array(32).fill(seed + 1),
  bytes: new Uint8Array(length).fill(seed + 2),
  values: [BigInt(seed)],
});

it('keeps the contents of entries that fill a shared buffer exactly, overflow it or exceed its size', () => {
  const rest = 2 ** 14 - 3 * 64 - 1;
  const lengths = [MAX_RECORD_BYTES, 1, rest, 0, 0, rest + 1, 1, 2 ** 14, 160];
  const plain = lengths.map((length, i) => plainEntry(length, 3 * i));
  expect(plain.map((each) => new PackedEntry(each)).map((each) => ({ ...each }))).toEqual(plain);
});

it('copies its input, which the caller may overwrite', () => {
  const input = plainEntry(10, 1);
  const entry = new PackedEntry(input);
  for (const part of [input.keyDigest, input.digest, input.bytes]) part.fill(0);
  expect(structuredClone(entry)).toEqual(plainEntry(10, 1));
});

it('differs from an entry with another digest or other bytes, although both are getters', () => {
  const plain = plainEntry(10, 1);
  for (const change of [{ digest: plain.keyDigest }, { bytes: plain.digest }])
    expect(new PackedEntry({ ...plain, ...change })).not.toEqual(new PackedEntry(plain));
});

it('puts a thousand short records into a few buffers', () => {
  const entries = Array.from({ length: 1000 }, () => new PackedEntry(plainEntry(160, 1)));
  expect(new Set(entries.map(({ bytes }) => bytes.buffer)).size).toBeLessThanOrEqual(15);
});
