import { expect, it } from 'vitest';
import { DigestCache } from '../../../src/data/paged/digest-cache.js';

/** Returns 16 words of digests, then the length and the two words of a record. */
const entry = (record: number, digest: number): Int32Array =>
  Int32Array.of(...new Array<number>(16).fill(digest), 8, 7, record);

it('returns the digests of a known record and no others, although records collide and the cache fills up', () => {
  // This cache has 16 slots and room for six records.
  const cache = new DigestCache(512);
  for (let record = 1; record <= 100; record++) cache.add(entry(record, -record), 16, 19, 0);
  const found: number[] = [];
  for (let record = 1; record <= 100; record++) {
    const words = entry(record, 0);
    const isKnown = cache.find(words, 16, 19, 0);
    expect(words).toEqual(entry(record, isKnown ? -record : 0));
    if (isKnown) found.push(record);
  }
  expect(found.length).toBeGreaterThan(2);
  expect(found.at(-1)).toBe(6);
});

it('keeps its first records when it grows beyond its initial memory', () => {
  const cache = new DigestCache(2 ** 20);
  const records = Array.from({ length: 5000 }, (_, i) => i + 1);
  for (const record of records) cache.add(entry(record, -record), 16, 19, 0);
  const digests = records.map((record) => {
    const words = entry(record, 0);
    cache.find(words, 16, 19, 0);
    return words[0];
  });
  expect(digests).toEqual(records.map((record) => -record));
});
