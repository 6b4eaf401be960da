import { describe, expect, it } from 'vitest';
import * as keys from '../../../src/crypto/public/keys.js';
import { codeOf } from '../../code-of.js';

const mnemonic = keys.generateMnemonic();
const keystore = keys.createKeystore(mnemonic, 'password', { cost: 11 });

describe('keys', () => {
  it('come from a fresh mnemonic, and return from its keystore', () => {
    expect(keys.generateMnemonic()).not.toBe(mnemonic);
    const opened = keys.openKeystore(keystore, 'password');
    const derived = keys.deriveSecrets(mnemonic);
    for (const key of ['bls', 'vrf', 'identity', 'x25519', 'vault'] as const)
      expect(opened[key]).toEqual(derived[key]);
  });

  it('depend on the passphrase', () => {
    expect(keys.deriveSecrets(mnemonic, 'passphrase').vault).not.toEqual(keys.deriveSecrets(mnemonic).vault);
  });

  it('stay closed for a wrong password or an excessive cost', () => {
    expect(codeOf(() => keys.openKeystore(keystore, 'wrong'))).toBe('KEYSTORE_NOT_OPENED');
    expect(codeOf(() => keys.openKeystore(keystore, 'password', { maxCost: 10 }))).toBe(
      'KEYSTORE_COST_EXCESSIVE',
    );
  });

  it('do not quote a mnemonic that was passed as a keystore', () => {
    expect(() => keys.openKeystore(mnemonic, 'password')).toThrow(/^the keystore is not JSON$/);
  });
});
