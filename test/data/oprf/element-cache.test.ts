import { describe, expect, it } from 'vitest';
import { compareBytes, concatBytes } from '../../../src/crypto/encoding/bytes.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { OprfElementCache } from '../../../src/data/oprf/element-cache.js';
import { oprfEntry } from '../../../src/data/oprf/wire-record.js';
import { PageWriter, wordsOf } from '../../../src/data/paged/paged-records.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { LEDGER, sampleDataset } from '../../protocol/fixtures/network.js';

const KEY = new Uint8Array(32).fill(1);
const elementOf = (digest: Uint8Array) => hash('simulation', digest);
const code = (name: string) => expect.objectContaining({ code: name });
function filledCache(plainDataset: Dataset, cache = new OprfElementCache(KEY)): OprfElementCache {
  const { digests } = cache.missing(plainDataset);
  for (let at = 0; at < digests.length; at += 32) {
    const digest = digests.subarray(at, at + 32);
    cache.add(digest, elementOf(digest));
  }
  return cache;
}
const plainDataset = sampleDataset();

describe('a cache of OPRF elements', () => {
  it('gives the entries that a receiver computes, sorted by OPRF output, also of a dataset on pages', () => {
    const large = sampleDataset({}, 600);
    const pages: Uint8Array[] = [];
    const writer = new PageWriter({
      append: (bytes) => pages.push(bytes.slice()) - 1,
      read: (page) => pages[page]!,
    });
    for (const { keyDigest, digest, bytes } of large.entries)
      writer.add(wordsOf(concatBytes(keyDigest, digest, new Uint8Array(16))), 0, bytes);
    const expected = large.entries
      .map((entry) => oprfEntry(entry, concatBytes(elementOf(entry.keyDigest), elementOf(entry.digest))))
      .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
    for (const each of [large, Dataset.sorted(LEDGER, writer.end(LEDGER))])
      expect(filledCache(each).withOprfOutputs(each).entries).toEqual(expected);
  });

  it('lacks one element for a changed record and two for a new one', () =>
    expect(filledCache(plainDataset).missing(sampleDataset({ 3: 1 }, 25)).total).toBe(3));

  it('refuses a dataset in which a record lacks an element', () => {
    expect(() => filledCache(plainDataset).withOprfOutputs(sampleDataset({ 3: 1 }))).toThrow(
      expect.objectContaining({ detail: { code: 'OPRF_ELEMENTS_MISSING', missing: 1 } }),
    );
  });

  it('prunes unused elements except the most recent, and leaves earlier datasets unchanged', () => {
    const next = sampleDataset({ 1: 1, 2: 1, 3: 1 });
    const cache = filledCache(next, filledCache(plainDataset));
    const before = cache.withOprfOutputs(plainDataset);
    expect([cache.prune(next, 1), cache.prune(next), cache.missing(next).total]).toEqual([2, 1, 0]);
    expect(before.entries).toEqual(filledCache(plainDataset).withOprfOutputs(plainDataset).entries);
  });

  it('is read back from its parts, and not from cut ones or those of another key', () => {
    const [cache, copy] = [filledCache(plainDataset), new OprfElementCache(KEY)];
    for (const part of [cache.toBytes(0, 9), cache.toBytes(7)]) copy.load(part);
    expect(copy.toBytes()).toEqual(cache.toBytes());
    for (const end of [0, 31, -1, -32])
      expect(() => copy.load(cache.toBytes().slice(0, end))).toThrow(code('OPRF_ELEMENTS_MALFORMED'));
    expect(() => new OprfElementCache(KEY.with(0, 2)).load(cache.toBytes())).toThrow(
      code('OPRF_ELEMENTS_OTHER_KEY'),
    );
  });

  it('refuses to update or convert a dataset that already has OPRF outputs', () => {
    const cache = filledCache(plainDataset);
    expect(() => cache.withOprfOutputs(plainDataset).update({})).toThrow(code('DATASET_NOT_PLAIN'));
    expect(() => cache.missing(cache.withOprfOutputs(plainDataset))).toThrow(code('DATASET_NOT_PLAIN'));
  });
});
