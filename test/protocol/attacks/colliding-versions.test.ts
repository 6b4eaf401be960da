// A leader can find two records with one version digest in about 2^64 steps. These tests override the digest instead.

import { afterEach, expect, it, vi } from 'vitest';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { SketchKey } from '../../../src/protocol/model/sketch/sketch-key.js';
import { consortium, Net, others, sampleDataset } from '../fixtures/network.js';

const datasetOf = (amount: number) => sampleDataset({ 0: amount }, 1);

afterEach(() => vi.restoreAllMocks());

/** Gives the record with the amount 2 the version digest of that with the amount 1. */
function collide(): void {
  const [one, twin] = [1, 2].map((amount) => datasetOf(amount).entries[0]!.digest);
  const merged = (digest: Uint8Array) => (equalBytes(digest, twin!) ? one! : digest);
  const digestAt = (view: DataView, at: number) => new Uint8Array(view.buffer, view.byteOffset + at, 32);
  const { prototype } = SketchKey;
  const { versionDigest, itemLanes } = prototype;
  vi.spyOn(prototype, 'versionDigest').mockImplementation(function (this: SketchKey, digest) {
    return versionDigest.call(this, merged(digest));
  });
  vi.spyOn(prototype, 'itemLanes').mockImplementation(function (this: SketchKey, key, digest, ...rest) {
    itemLanes.call(this, key, merged(digest), ...rest);
  });
  vi.spyOn(prototype, 'storedLanes').mockImplementation(function (this: SketchKey, keys, digests, at, out) {
    this.itemLanes(digestAt(keys, at), digestAt(digests, at), out, 0);
  });
}

it('all banks take the first dealer’s record if two disputed records have one version digest', async () => {
  collide();
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const net = new Net(fixture, { datasets: [2, 3, 1, 4].map(datasetOf) }).start().run();
  expect(net.sealed(others(fixture))).toBe(true);
  for (const bank of others(fixture)) {
    const [versions] = net.output(bank, 'reconcile-by-rules')[0]!.request.versions.values();
    expect(versions!.map((entry) => entry!.values[1]).sort()).toEqual([2n, 3n, 4n]);
  }
});
