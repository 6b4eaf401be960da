import { describe, expect, it } from 'vitest';
import { nobleBls } from '../../src/crypto/bls/noble.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { createBankKeystore, openBankKeystoreWith } from '../../src/crypto/keys/bank-keystore.js';
import { deriveSecrets, generateMnemonic } from '../../src/crypto/keys/keys.js';
import type { KeyDerivationRequest } from '../../src/crypto/keys/keystore.js';
import { decryptKeystoreWith } from '../../src/crypto/keys/keystore.js';
import { nodeKeyDerivation } from '../../src/host/keys/key-derivation.js';
import { coded } from '../code-of.js';
import { randomness } from '../crypto/fixtures/sharing-fixture.js';
import { EIP_2335 } from '../vectors/known-answers.js';

describe('a keystore opened on Node.js threads', () => {
  it.each(['scrypt', 'pbkdf2'] as const)(
    'gives the secret of the standard’s %s case, and leaves the process free',
    async (kdf) => {
      let turns = 0;
      const timer = setInterval(() => turns++, 1);
      const { secret, pubkey } = await decryptKeystoreWith(
        nodeKeyDerivation,
        EIP_2335[kdf],
        EIP_2335.password,
      );
      clearInterval(timer);
      expect([toHex(secret), toHex(pubkey!)]).toEqual([EIP_2335.secret, EIP_2335[kdf].pubkey]);
      expect(turns).toBeGreaterThan(5);
    },
  );

  it('gives a bank’s secrets only with the right password', async () => {
    const mnemonic = generateMnemonic(randomness('entropy', 32));
    const random = (length: number) => randomness('random', length);
    const keystore = createBankKeystore(mnemonic, nobleBls, { password: 'correct horse', random, cost: 10 });
    const open = (password: string) => openBankKeystoreWith(nodeKeyDerivation, keystore, password, nobleBls);
    expect((await open('correct horse')).vault).toEqual(deriveSecrets(mnemonic).vault);
    await expect(open('another horse')).rejects.toEqual(coded('KEYSTORE_NOT_OPENED'));
  });

  it('that costs more than is allowed starts no thread', async () => {
    let started = 0;
    const derive = async (request: KeyDerivationRequest) => {
      started++;
      return nodeKeyDerivation(request);
    };
    const opening = decryptKeystoreWith(derive, EIP_2335.scrypt, EIP_2335.password, { maxCost: 17 });
    await expect(opening).rejects.toEqual(coded('KEYSTORE_COST_EXCESSIVE'));
    expect(started).toBe(0);
  });

  it('has its password and its key overwritten, whatever the derivation gives', async () => {
    const seen: Uint8Array[] = [];
    const deriving = (key: Uint8Array) => async (request: KeyDerivationRequest) => {
      seen.push(request.password, key);
      return key;
    };
    for (const [key, code] of [
      [new Uint8Array(32).fill(1), 'KEYSTORE_NOT_OPENED'],
      [new Uint8Array(0), 'BYTES_WRONG_LENGTH'],
    ] as const)
      await expect(decryptKeystoreWith(deriving(key), EIP_2335.scrypt, EIP_2335.password)).rejects.toEqual(
        coded(code),
      );
    expect(seen.map((bytes) => bytes.every((byte) => byte === 0))).toEqual([true, true, true, true]);
  });
});
