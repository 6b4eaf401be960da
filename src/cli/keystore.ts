import { Option } from 'commander';
import type { Bls } from '../crypto/bls/bls.js';
import { isConcordatError } from '../crypto/encoding/error.js';
import { createBankKeystore } from '../crypto/keys/bank-keystore.js';
import { type BankSecrets, deriveSecrets, generateMnemonic } from '../crypto/keys/keys.js';
import { DEFAULT_KEYSTORE_COST, MAX_OPENING_COST, MIN_KEYSTORE_COST } from '../crypto/keys/keystore.js';
import { type UnlockOptions, unlockKeystore } from '../node/keys/keystore.js';
import { jsonText } from '../report/artifacts.js';
import { inputError, usageError } from '../system/errors.js';
import { expectNew } from '../system/output.js';
import { wholeNumber } from './options.js';
import { progressOn } from './progress.js';
import { keystoreTerminal, readMnemonic, readPassword } from './secret-input.js';

const random = (length: number): Uint8Array => crypto.getRandomValues(new Uint8Array(length));

/** A name that can be part of a file's name on every system. */
export function expectName(id: string, place = '--id'): string {
  const name = id.normalize('NFC');
  if (name === '' || !name.isWellFormed() || Buffer.byteLength(name) > 64 || /[/\\\p{Cc}]/u.test(name))
    usageError(`${place}: the name of a bank has 1 to 64 bytes, without slashes and control characters`);
  return name;
}

interface Made {
  readonly text: string;
  readonly secrets: BankSecrets;
  readonly mnemonic: string;
  readonly isNew: boolean;
}

/** Keys from a new or given mnemonic, and the text of their keystore, which is not written yet. */
export async function newKeystore(
  path: string,
  flags: { readonly mnemonicFile?: string; readonly passwordFile?: string; readonly kdfCost?: number },
  bls: Bls,
): Promise<Made> {
  expectNew(path);
  const { mnemonicFile, passwordFile, kdfCost = DEFAULT_KEYSTORE_COST } = flags;
  const mnemonic =
    mnemonicFile === undefined ? generateMnemonic(random(32)) : await readMnemonic(mnemonicFile);
  const secrets = secretsOf(mnemonic, mnemonicFile);
  const password = await readPassword(passwordFile, true);
  const progress = progressOn(process.stderr);
  progress.show('encrypting the keystore');
  try {
    const text = jsonText(createBankKeystore(mnemonic, bls, { password, random, cost: kdfCost }));
    return { text, secrets, mnemonic, isNew: mnemonicFile === undefined };
  } catch (error) {
    if (isConcordatError(error, 'KEYSTORE_PASSWORD_INVALID')) usageError(error.message);
    throw error;
  } finally {
    progress.clear();
  }
}

function secretsOf(mnemonic: string, file: string | undefined): BankSecrets {
  try {
    return deriveSecrets(mnemonic);
  } catch (error) {
    if (isConcordatError(error) && file !== undefined) inputError(file, error.message);
    throw error;
  }
}

/** On a terminal only: anywhere else the words would end in a log. */
export function showMnemonic(mnemonic: string): void {
  if (!process.stderr.isTTY) {
    process.stderr.write(
      'concordat: no terminal, so the mnemonic is not shown: keep a copy of the keystore and its password\n',
    );
    return;
  }
  const words = mnemonic.split(' ').map((word, i) => `${String(i + 1).padStart(2)} ${word.padEnd(10)}`);
  const rows = Array.from({ length: 6 }, (_, r) => `    ${words.slice(4 * r, 4 * r + 4).join('')}`);
  process.stderr.write(`
  The mnemonic of this bank. It is shown this once; the keystore holds it
  encrypted. Who has these words has the bank's keys, without any password:
  write them on paper, in this order, and lock it away.

${rows.join('\n')}

`);
}

/** `--max-kdf-cost`, without which a file that costs more than the standard's keystores is not opened. */
export const maxKdfCostOption = (): Option =>
  new Option(
    '--max-kdf-cost <n>',
    `open a keystore that takes up to 2^n steps (default: ${DEFAULT_KEYSTORE_COST})`,
  ).argParser(wholeNumber(MIN_KEYSTORE_COST, MAX_OPENING_COST));

/** Like {@link unlockKeystore}, on the terminal of this process. */
export const openKeystore = (file: string, flags: UnlockOptions, bls: Bls): Promise<BankSecrets> =>
  unlockKeystore(file, flags, bls, keystoreTerminal);
