import { mnemonicToEntropy } from '@scure/bip39';
import { wordlist } from '@scure/bip39/wordlists/english.js';
import { ConcordatError } from '../../errors/error.js';
import type { Bls } from '../bls/bls.js';
import { equalBytes, eraseBytes } from '../encoding/bytes.js';
import { type BankSecrets, deriveSecrets, generateMnemonic } from './keys.js';
import type { KeyDerivation } from './keystore.js';
import {
  decryptKeystore,
  decryptKeystoreWith,
  encryptKeystore,
  encryptKeystoreWith,
  type Keystore,
  type KeystoreError,
  type KeystoreOptions,
  type OpenedKeystore,
  type OpeningLimits,
} from './keystore.js';

const DESCRIPTION = 'Entropy of a Concordat bank’s mnemonic (BIP-39). Not a BLS secret key.';

/**
 * Encrypts a bank's mnemonic as an EIP-2335 keystore.
 *
 * The stored secret is the mnemonic's 32 bytes of entropy rather than the 64-byte seed, because only the
 * entropy can restore the words. `pubkey` is the bank's BLS key, which is not the public key of that secret,
 * so an Ethereum validator client rejects the file instead of signing with it.
 *
 * The entropy and derived secrets are erased afterwards. The mnemonic is a string and may remain in memory.
 *
 * @param mnemonic 24 words, used without a BIP-39 passphrase
 * @throws as `deriveSecrets` and {@link encryptKeystore}
 */
export function createBankKeystore(
  mnemonic: string,
  bls: Bls,
  options: Pick<KeystoreOptions, 'password' | 'random' | 'cost'>,
): Keystore {
  const pubkey = publicKeyOfMnemonic(bls, mnemonic);
  const entropy = mnemonicToEntropy(mnemonic, wordlist);
  try {
    return encryptKeystore(entropy, { ...options, description: DESCRIPTION, pubkey });
  } finally {
    eraseBytes(entropy);
  }
}

/**
 * Like {@link createBankKeystore}, but delegates the key derivation to `derive`, which can run it in another
 * thread.
 * @throws as {@link createBankKeystore}, and any error of `derive`
 */
export async function createBankKeystoreWith(
  derive: KeyDerivation,
  mnemonic: string,
  bls: Bls,
  options: Pick<KeystoreOptions, 'password' | 'random' | 'cost'>,
): Promise<Keystore> {
  const pubkey = publicKeyOfMnemonic(bls, mnemonic);
  const entropy = mnemonicToEntropy(mnemonic, wordlist);
  try {
    return await encryptKeystoreWith(derive, entropy, { ...options, description: DESCRIPTION, pubkey });
  } finally {
    eraseBytes(entropy);
  }
}

/**
 * Decrypts a bank's keystore and derives its secrets. The derived BLS key must match `pubkey`, because the
 * checksum of EIP-2335 does not cover the IV: an altered IV would silently yield other keys.
 *
 * @param document parsed JSON, of any shape
 * @throws {@link KeystoreError}: `KEYSTORE_NOT_OPENED` also if the secret is not a bank's;
 * `KEYSTORE_COST_EXCESSIVE` if the cost exceeds `limits`, by default the standard's cost; `ArgumentError`
 */
export function openBankKeystore(
  document: unknown,
  password: string,
  bls: Bls,
  limits: OpeningLimits = {},
): BankSecrets {
  return secretsIn(decryptKeystore(document, password, limits), bls);
}

/**
 * Like {@link openBankKeystore}, but delegates the key derivation to `derive`, which can run it in another
 * thread.
 * @throws as {@link openBankKeystore}, and any error of `derive`
 */
export async function openBankKeystoreWith(
  derive: KeyDerivation,
  document: unknown,
  password: string,
  bls: Bls,
  limits: OpeningLimits = {},
): Promise<BankSecrets> {
  return secretsIn(await decryptKeystoreWith(derive, document, password, limits), bls);
}

/** Derives a bank's secrets from a decrypted keystore, and erases the decrypted entropy. */
function secretsIn({ secret, pubkey }: OpenedKeystore, bls: Bls): BankSecrets {
  try {
    if (secret.length === 32 && pubkey !== null) {
      const secrets = deriveSecrets(generateMnemonic(secret));
      if (equalBytes(publicKeyOf(bls, secrets), pubkey)) return secrets;
      secrets.erase();
    }
  } finally {
    eraseBytes(secret);
  }
  throw new ConcordatError<KeystoreError>(
    { code: 'KEYSTORE_NOT_OPENED' },
    'the keystore was altered, or is not that of a bank',
  );
}

const publicKeyOf = (bls: Bls, secrets: BankSecrets): Uint8Array =>
  secrets.use('bls', (key) => bls.publicKey(key));

function publicKeyOfMnemonic(bls: Bls, mnemonic: string): Uint8Array {
  const secrets = deriveSecrets(mnemonic);
  try {
    return publicKeyOf(bls, secrets);
  } finally {
    secrets.erase();
  }
}
