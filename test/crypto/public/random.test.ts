import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { bls, keys, pedersen, shamir, slices, vrf } from '../../../src/crypto/index.js';
import { expectRandom } from '../../../src/crypto/keys/entropy.js';
import { generateMnemonic } from '../../../src/crypto/keys/keys.js';
import { codeOf } from '../../code-of.js';
import { randomness } from '../fixtures/sharing-fixture.js';

const domain = 'example.org';
const good = randomness('good', 32);
const pattern = (byte: (i: number) => number) => Uint8Array.from({ length: 32 }, (_, i) => byte(i));

afterEach(() => vi.restoreAllMocks());

describe('randomness from a caller', () => {
  const publicKeys = [vrf.generateKeyPair(good).publicKey];
  const takers = [
    bls.generateKeyPair,
    vrf.generateKeyPair,
    keys.generateMnemonic,
    (bytes: Uint8Array) => vrf.prove(bytes, good),
    (seed: Uint8Array) => vrf.startElection({ domain, publicKeys, seed }),
    (bytes: Uint8Array) => keys.deriveSecrets(generateMnemonic(bytes)),
    (bytes: Uint8Array) => keys.createKeystore(generateMnemonic(bytes), 'password', { cost: 10 }),
  ];

  it.each([
    ['zeros', pattern(() => 0)],
    ['a constant', pattern(() => 0xff)],
    ['a counter', pattern((i) => 7 * i)],
    ['a short period', pattern((i) => good[i % 4]!)],
    ['a padded number', pattern((i) => (i < 28 ? 0 : good[i]!))],
  ])('is refused if it is %s', (_, bytes) => {
    for (const take of takers) expect(codeOf(() => take(bytes))).toBe('RANDOMNESS_DEGENERATE');
  });

  it('is refused as a tiny BLS key or a short seed', () => {
    const one = new Uint8Array(32).with(31, 1);
    expect(codeOf(() => bls.sign(one, domain, good))).toBe('RANDOMNESS_DEGENERATE');
    expect(() => bls.generateKeyPair(good.subarray(1))).toThrow('fewer than 32 bytes');
  });

  it('is accepted if it is uniform', () => {
    for (const take of takers) take(good);
    for (let i = 0; i < 2000; i++) expectRandom(randomness(i, 32), 'seed');
  });
});

describe('randomness from the platform', () => {
  it.each([
    ['bls.generateKeyPair', () => bls.generateKeyPair()],
    ['vrf.generateKeyPair', () => vrf.generateKeyPair()],
    ['keys.generateMnemonic', () => keys.generateMnemonic()],
    ['keys.createKeystore', () => keys.createKeystore(generateMnemonic(good), 'password', { cost: 10 })],
    ['pedersen.commit', () => pedersen.commit(1n)],
    ['shamir.split', () => shamir.split(good, { shares: 3, threshold: 2 })],
    ['slices.disperse', () => slices.disperse({ domain, receivers: 4 }, good)],
  ])('is refused by %s if a stub returns zeros', (_, call) => {
    vi.spyOn(globalThis.crypto, 'getRandomValues').mockImplementation((bytes) => bytes);
    expect(codeOf(call)).toBe('RANDOMNESS_DEGENERATE');
  });

  it('stays out of the core, which never imports the public namespaces', () => {
    const importers = ['errors', 'crypto', 'data', 'consortium', 'protocol', 'extensions/replication/core']
      .map((layer) => join(import.meta.dirname, '../../../src', layer))
      .flatMap((folder) =>
        readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
      )
      .filter(
        (file) =>
          file.endsWith('.ts') && /(\/public\/\w+|crypto\/index)\.js'/.test(readFileSync(file, 'utf8')),
      );
    expect(importers).toEqual([join(import.meta.dirname, '../../../src/crypto/index.ts')]);
  });
});
