import { HDKey } from 'micro-key-producer/slip10.js';
import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { describeWithExternalData, readExternal } from '../../external-data.js';
import { SLIP_0010 } from '../../vectors/known-answers.js';

type Vector = typeof SLIP_0010;

function testVectors(vectors: Vector[], count: number): void {
  const chains = vectors.flatMap(({ seed, chains }) => chains.map((chain) => ({ seed, ...chain })));

  test(`has ${count} chains`, () => expect(chains).toHaveLength(count));

  test.each(chains)('$chain', (vector) => {
    const key = HDKey.fromMasterSeed(fromHex(vector.seed)).derive(vector.chain);
    expect(toHex(key.privateKey)).toBe(vector.private);
    expect(toHex(key.chainCode)).toBe(vector.chainCode);
    expect(toHex(key.publicKey)).toBe(vector.public);
    expect(key.parentFingerprintHex).toBe(vector.fingerprint);
  });
}

describeWithExternalData('SLIP-0010, all vectors for ed25519', () => {
  const all: (Vector & { name: string })[] = JSON.parse(
    readExternal('vectors/slip-0010/slip0010.derived.json'),
  );
  testVectors(
    all.filter(({ name }) => name.endsWith(' ed25519')),
    12,
  );
});

describe('SLIP-0010, ed25519', () => {
  testVectors([SLIP_0010], 3);

  test('a child that is not hardened does not exist', () => {
    const root = HDKey.fromMasterSeed(new Uint8Array(32));
    for (const path of ['m/0', "m/44'/0", "m/0'/1"]) expect(() => root.derive(path)).toThrow();
  });
});
