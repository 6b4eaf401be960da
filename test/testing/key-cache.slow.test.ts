import { describe, expect, it, vi } from 'vitest';
import { loadBls } from '../../src/crypto/bls/load.js';
import { verifySeal } from '../../src/index.js';
import { cachedKeys, MAX_CACHED_KEYS } from '../../src/testing/key-cache.js';
import { drawKeys } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { create } from './test-consortium-fixture.js';

const bls = await loadBls();

describe('the cache of test keys', () => {
  it('returns the keys that follow from the seed and the name', () => {
    for (const seed of [1, 2]) {
      for (const name of ['north/0', 'north/1']) {
        const derived = drawKeys(bls, new Random(seed).fork(`keys ${name}`));
        expect(cachedKeys(bls, seed, name).publicKeys.bls).toEqual(derived.publicKeys.bls);
      }
    }
  });

  it('proves the possession of a key once', () => {
    const provePossession = vi.fn(bls.provePossession);
    const proofOf = () => cachedKeys({ ...bls, provePossession }, 1, 'proven once').publicKeys.possession;
    expect(proofOf()).toEqual(proofOf());
    expect(provePossession).toHaveBeenCalledOnce();
  });

  it('gives each caller secrets of its own to erase', () => {
    const { secrets } = cachedKeys(bls, 1, 'erased');
    const identity = secrets.identity.slice();
    secrets.erase();
    expect(cachedKeys(bls, 1, 'erased').secrets.identity).toEqual(identity);
  });

  it('forgets the least recently used keys when it is full', () => {
    const publicKeysOf = (seed: number) => cachedKeys(bls, seed, 'bounded').publicKeys;
    const [first, second] = Array.from({ length: MAX_CACHED_KEYS }, (_, seed) => publicKeysOf(seed));
    expect(publicKeysOf(0)).toBe(first);
    publicKeysOf(MAX_CACHED_KEYS);
    expect(publicKeysOf(0)).toBe(first);
    // Deep equality would compute the proofs of possession.
    expect(Object.is(publicKeysOf(1), second)).toBe(false);
    expect(publicKeysOf(1).bls).toEqual(second!.bls);
  });
});

it('a consortium that rotates and erases its keys leaves the next one with the same seals', async () => {
  async function rotateAndClose() {
    const consortium = await create({ banks: ['north', 'south'], seed: 7 });
    const before = await consortium.runEpoch();
    await consortium.changeManifest({ rotate: ['north'] });
    const after = await consortium.runEpoch();
    // A bank erases its secrets when it closes.
    await consortium.close();
    return [before, after].map(({ manifest, seal }) => ({ manifest, seal }));
  }
  const first = await rotateAndClose();
  const second = await rotateAndClose();
  expect(second).toEqual(first);

  const [before, after] = second;
  expect(after!.manifest.banks[0]).not.toEqual(before!.manifest.banks[0]);
  expect(after!.manifest.banks[1]).toEqual(before!.manifest.banks[1]);
  expect(await verifySeal(before!.manifest, before!.seal)).toMatchObject({ epoch: 0 });
});
