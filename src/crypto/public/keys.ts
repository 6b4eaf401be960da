import { throwWrongType } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { nobleBls } from '../bls/noble.js';
import { eraseBytes, expectBytes } from '../encoding/bytes.js';
import { createBankKeystore, openBankKeystore } from '../keys/bank-keystore.js';
import { expectRandom } from '../keys/entropy.js';
import type { BankSecrets } from '../keys/keys.js';
import * as derivation from '../keys/keys.js';
import { expectOptions } from './arguments.js';
import { randomBytes } from './random.js';

export type { BankPublicKeys, BankSecrets } from '../keys/keys.js';

/**
 * Generates a BIP-39 mnemonic of 24 English words. Use it for one bank and nothing else: an Ethereum
 * validator would derive the same BLS key from it.
 * @param entropy 32 secret random bytes, if you have your own source. Defaults to the platform's randomness.
 * @throws `BYTES_WRONG_LENGTH`, or `RANDOMNESS_DEGENERATE` for entropy that is constant or a simple pattern.
 * @example
 * ```ts
 * import { keys } from 'concordat/crypto';
 *
 * // The words are the backup of all keys. Keep them offline, and never log them.
 * const mnemonic = keys.generateMnemonic();
 * console.log(mnemonic.split(' ').length); // 24
 * ```
 * @experimental
 */
export function generateMnemonic(entropy?: Uint8Array): string {
  if (entropy !== undefined) {
    return derivation.generateMnemonic(expectRandom(expectBytes(entropy, 32, 'entropy'), 'entropy'));
  }
  const fresh = randomBytes(32);
  const mnemonic = derivation.generateMnemonic(fresh);
  eraseBytes(fresh);
  return mnemonic;
}

/**
 * Derives all secret keys of a bank from its mnemonic, by EIP-2333 and SLIP-0010.
 * @param mnemonic 24 English words in lower case, separated by single spaces
 * @param passphrase the passphrase of BIP-39. A wrong one gives other keys, not an error. Keystores use none.
 * @throws `KEYS_MNEMONIC_INVALID`, or `RANDOMNESS_DEGENERATE` for a test mnemonic such as "abandon abandon …
 * art".
 * @example
 * ```ts
 * import { keys } from 'concordat/crypto';
 *
 * const secrets = keys.deriveSecrets(keys.generateMnemonic());
 * try {
 *   // Give `secrets` to `Bank` or `openReplica`, and run the bank.
 * } finally {
 *   secrets.erase();
 * }
 * console.log(secrets.isErased); // true
 * ```
 * @experimental
 */
export function deriveSecrets(mnemonic: string, passphrase = ''): BankSecrets {
  return derivation.deriveSecrets(derivation.expectRandomMnemonic(mnemonic), passphrase);
}

/**
 * Encrypts a mnemonic as the EIP-2335 keystore that `concordat node` reads. At the default cost, scrypt takes
 * 256 MiB and blocks the thread for about a second.
 * @param options `cost` is the binary logarithm of scrypt's n, from 10 to 20. The default is 18.
 * @returns the text of the keystore file
 * @throws as {@link deriveSecrets}; `KEYSTORE_PASSWORD_INVALID` or `KEYSTORE_COST_INVALID`.
 * @example
 * ```ts
 * import { readFileSync, writeFileSync } from 'node:fs';
 * import { keys } from 'concordat/crypto';
 *
 * const password = readFileSync('secrets/password', 'utf8');
 * const mnemonic = keys.generateMnemonic(); // Keep a copy offline.
 * const keystore = keys.createKeystore(mnemonic, password);
 * // Only the owner may read the file, and an existing keystore is never overwritten.
 * writeFileSync('keystore.json', keystore, { mode: 0o600, flag: 'wx' });
 * console.log(JSON.parse(keystore).crypto.kdf.function); // scrypt
 * ```
 * @experimental
 */
export function createKeystore(
  mnemonic: string,
  password: string,
  options: { readonly cost?: number } = {},
): string {
  const { cost } = expectOptions(options, ['cost']);
  const keystore = createBankKeystore(derivation.expectRandomMnemonic(mnemonic), nobleBls, {
    password,
    random: randomBytes,
    ...(cost !== undefined && { cost }),
  });
  return `${JSON.stringify(keystore, null, 2)}\n`;
}

/**
 * Decrypts a keystore from {@link createKeystore} or `concordat keygen`, and derives the bank's secret keys.
 * It blocks the thread for as long as creating the keystore did.
 * @param keystore the text of the keystore file
 * @param options `maxCost` is the highest cost that the file may demand, at most 22. The default is 18.
 * @throws `KEYSTORE_NOT_OPENED` for a wrong password or an altered file; `KEYSTORE_MALFORMED`;
 * `KEYSTORE_COST_EXCESSIVE`.
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs';
 * import { keys } from 'concordat/crypto';
 *
 * const password = readFileSync('secrets/password', 'utf8');
 * const secrets = keys.openKeystore(readFileSync('bank/keystore.json', 'utf8'), password);
 * try {
 *   // Give `secrets` to `Bank` or `openReplica`, and run the bank.
 * } finally {
 *   secrets.erase();
 * }
 * console.log(secrets.isErased); // true
 * ```
 * @experimental
 */
export function openKeystore(
  keystore: string,
  password: string,
  options: { readonly maxCost?: number } = {},
): BankSecrets {
  return openBankKeystore(parseKeystore(keystore), password, nobleBls, expectOptions(options, ['maxCost']));
}

function parseKeystore(text: string): unknown {
  if (typeof text !== 'string') return throwWrongType('keystore', 'the text of a keystore file');
  try {
    return JSON.parse(text);
  } catch {
    // The parser's error quotes the text, which may be a misplaced mnemonic or password.
    throw new ConcordatError({ code: 'KEYSTORE_MALFORMED', reason: 'not JSON' }, 'the keystore is not JSON');
  }
}
