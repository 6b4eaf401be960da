import { pbkdf2Sync } from 'node:crypto';
import * as blst from '@chainsafe/blst';
import { deriveSeedTree } from 'micro-key-producer/bls.js';
import { HDKey } from 'micro-key-producer/slip10.js';
import { describe, expect, test } from 'vitest';
import { fromHex } from '../../../src/crypto/encoding/bytes.js';
import { deriveSecrets, generateMnemonic, KEY_PATHS } from '../../../src/crypto/keys/keys.js';
import { coded } from '../../code-of.js';
import { describeWithVectors, readVectors } from '../../vectors/published.js';

type Vector = Record<'entropy' | 'mnemonic' | 'seed', string>;

function testVectors(vectors: Vector[], counts: [long: number, short: number]): void {
  const long = vectors.filter(({ entropy }) => entropy.length === 64);
  const short = vectors.filter(({ entropy }) => entropy.length !== 64);

  test('has its vectors', () => expect([long.length, short.length]).toEqual(counts));

  test.each(long)('$entropy', ({ entropy, mnemonic, seed }) => {
    expect(generateMnemonic(fromHex(entropy))).toBe(mnemonic);
    // The seed itself is not handed out: the secrets must be those that its known bytes give.
    const secrets = deriveSecrets(mnemonic, 'TREZOR');
    const root = HDKey.fromMasterSeed(fromHex(seed));
    expect(secrets.bls).toEqual(deriveSeedTree(fromHex(seed), KEY_PATHS.bls));
    for (const purpose of ['identity', 'vrf', 'x25519', 'vault'] as const)
      expect(secrets[purpose]).toEqual(root.derive(KEY_PATHS[purpose]).privateKey);
  });

  test.each(short)('fewer than 24 words are refused: $entropy', ({ entropy, mnemonic }) => {
    expect(() => generateMnemonic(fromHex(entropy))).toThrow(coded('BYTES_WRONG_LENGTH'));
    expect(() => deriveSecrets(mnemonic, 'TREZOR')).toThrow(coded('KEYS_MNEMONIC_INVALID'));
  });

  test('gives the seed that blst derives the same BLS key from', () => {
    const { mnemonic, seed } = long[0]!;
    let key = blst.SecretKey.deriveMasterEip2333(fromHex(seed));
    for (const index of [12381, 3600, 0, 0, 0]) key = key.deriveChildEip2333(index);
    expect(deriveSecrets(mnemonic, 'TREZOR').bls).toEqual(Uint8Array.from(key.toBytes()));
  });
}

// BIP-39 prints no vectors. These follow from its definition: all-zero entropy selects the first word of the list until the
// checksum begins, and the seed is PBKDF2 of the words.
describe('BIP-39, all-zero entropy', () => {
  const ofZeros = (bytes: number, lastWord: string): Vector => {
    const mnemonic = `${'abandon '.repeat((3 * bytes) / 4 - 1)}${lastWord}`;
    const seed = pbkdf2Sync(mnemonic, 'mnemonicTREZOR', 2048, 64, 'sha512').toString('hex');
    return { entropy: '00'.repeat(bytes), mnemonic, seed };
  };
  testVectors([ofZeros(32, 'art'), ofZeros(16, 'about')], [1, 1]);
});

describeWithVectors('BIP-39, the vectors of the reference implementation', () => {
  const english: [string, string, string][] = JSON.parse(readVectors('bip-0039/vectors.json')).english;
  testVectors(
    english.map(([entropy, mnemonic, seed]) => ({ entropy, mnemonic, seed })),
    [8, 16],
  );
});
