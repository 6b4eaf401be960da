import { HDKey } from 'micro-key-producer/slip10.js';
import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { SLIP_0010 } from '../../vectors/known-answers.js';

describe('SLIP-0010, ed25519', () => {
  const chains = SLIP_0010.flatMap(({ seed, chains }) => chains.map((chain) => ({ seed, ...chain })));

  test.each(chains)('$chain', (vector) => {
    const key = HDKey.fromMasterSeed(fromHex(vector.seed)).derive(vector.chain);
    expect(toHex(key.privateKey)).toBe(vector.private);
    expect(toHex(key.chainCode)).toBe(vector.chainCode);
    expect(toHex(key.publicKey)).toBe(vector.public);
    expect(key.parentFingerprintHex).toBe(vector.fingerprint);
  });

  test('a child that is not hardened does not exist', () => {
    const root = HDKey.fromMasterSeed(new Uint8Array(32));
    for (const path of ['m/0', "m/44'/0", "m/0'/1"])
      expect(() => root.derive(path)).toThrow('Non-hardened child derivation');
  });
});
