// Opens a bank's keystore file with a password from a file, the environment or a terminal that the caller
// provides.
import type { Bls } from '../../crypto/bls/bls.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { openBankKeystoreWith } from '../../crypto/keys/bank-keystore.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { passwordLength } from '../../crypto/keys/keystore.js';
import { inputError, usageError } from '../../system/errors.js';
import { readJson, readText } from '../../system/input.js';
import { nodeKeyDerivation } from '../host/key-derivation.js';

/** The size limit of a password or a mnemonic, in bytes. */
export const MAX_SECRET_BYTES = 4096;

/** The environment variable that may hold the password. */
export const PASSWORD_VARIABLE = 'CONCORDAT_PASSWORD';

/** The terminal of a person who opens a keystore. The command line provides it. */
export interface KeystoreTerminal {
  /** Prompts for the password. Returns null if there is nobody to ask. */
  askPassword(): Promise<string | null>;
  /** Shows a line of progress, and returns a function that removes it. */
  showProgress(text: string): () => void;
}

/** The options for opening a keystore. */
export interface UnlockOptions {
  /** The file that holds the password. */
  readonly passwordFile?: string;
  /** The password, if the caller has already read it. */
  readonly password?: string;
  /** The highest accepted cost of key derivation, as the exponent n of 2^n steps. */
  readonly maxKdfCost?: number | undefined;
}

/**
 * Reads a password from `file`, else from the environment, else from the terminal. A final line break in the
 * file is ignored.
 * @throws `USAGE_INVALID` if there is no password or it is empty; `INPUT_UNREADABLE`
 */
export async function findPassword(
  file: string | undefined,
  terminal?: Pick<KeystoreTerminal, 'askPassword'>,
): Promise<string> {
  const password =
    file === undefined
      ? process.env[PASSWORD_VARIABLE] || (await terminal?.askPassword())
      : readText(file, MAX_SECRET_BYTES).replace(/\r?\n$/, '');
  if (typeof password !== 'string')
    usageError(
      `no password: give ${terminal ? '--password-file' : 'the option password, keys.passwordFile'} or the environment variable ${PASSWORD_VARIABLE}`,
    );
  if (passwordLength(password) === 0) usageError('the password is empty');
  return password;
}

/**
 * Decrypts a bank's secrets from its keystore file.
 * @throws `INPUT_UNREADABLE` if the password is wrong or the keystore was altered; `USAGE_INVALID` if there
 * is no password
 */
export async function unlockKeystore(
  file: string,
  { passwordFile, maxKdfCost, password: known }: UnlockOptions,
  bls: Bls,
  terminal?: KeystoreTerminal,
): Promise<BankSecrets> {
  const json = readJson(file);
  const password = known ?? (await findPassword(passwordFile, terminal));
  const clearProgress = terminal?.showProgress('opening the keystore');
  try {
    const limits = maxKdfCost === undefined ? {} : { maxCost: maxKdfCost };
    return await openBankKeystoreWith(nodeKeyDerivation, json, password, bls, limits);
  } catch (error) {
    if (isConcordatError(error)) inputError(file, error.message, {}, { cause: error });
    throw error;
  } finally {
    clearProgress?.();
  }
}

/**
 * Checks that a file looks like a keystore, without decrypting it.
 * @throws `INPUT_UNREADABLE`
 */
export function expectKeystore(file: string): void {
  const json = readJson(file);
  if (typeof json !== 'object' || json === null || !('crypto' in json))
    inputError(file, 'it is not a keystore; `concordat keygen` creates one');
}
