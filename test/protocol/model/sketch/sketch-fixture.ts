import { sha256 } from '@noble/hashes/sha2.js';
import { concatBytes, toHex, uint64, utf8 } from '../../../../src/crypto/encoding/bytes.js';
import { getOrInsert } from '../../../../src/data/maps.js';
import { Sketch } from '../../../../src/protocol/model/sketch/sketch.js';
import { type DigestPair, SketchItems } from '../../../../src/protocol/model/sketch/sketch-items.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';

/** Returns 32 bytes that depend on a name and a number. */
export const digest = (name: string, i: number): Uint8Array => sha256(concatBytes(utf8(name), uint64(i)));

export const key = (i: number): SketchKey => new SketchKey(digest('view', i));

/** Returns the digests of one version of record i in a made-up dataset. */
export const record = (i: number, version = 0): DigestPair => ({
  keyDigest: digest('key', i),
  digest: digest(`record ${i}`, version),
});

/** Tests draw many sketches of the same records, which are hashed only once. */
const knownRecords = new Map<string, DigestPair>();

export const records = (from: number, to: number, version = 0): DigestPair[] =>
  Array.from({ length: to - from }, (_, i) =>
    getOrInsert(knownRecords, `${from + i} ${version}`, () => record(from + i, version)),
  );

export const sketch = (under: SketchKey, of: readonly DigestPair[]): Sketch =>
  new Sketch(SketchItems.fromRecords(under, of));

/** Returns the items in hex and sorted, so that they can be compared as sets. */
export const hexes = (items: readonly Uint8Array[]): string[] => items.map(toHex).sort();

export const itemsOf = (under: SketchKey, of: readonly DigestPair[]): string[] =>
  hexes(of.map((pair) => under.item(pair.keyDigest, pair.digest)));
