import { createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';
import { ownIndex } from '../../node/host/own-keys.js';
import { type OpeningFlags, openKeystore } from '../../node/keys/bank-files.js';
import type { Pen } from '../../node/ledger/contract.js';
import type { Ledger } from '../../node/ledger/ledger.js';
import { refused } from '../../node/ledger/statements.js';
import { inputError, usageError } from '../../system/errors.js';
import { expectGuarded, readInput } from '../../system/input.js';

/** The public part of a person's key, as a policy has it. */
export const publicHex = (key: KeyObject): string =>
  Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x!, 'base64url').toString('hex');

/** Who of the policy has this key: Ed25519 in PKCS #8 (RFC 8410). @throws `INPUT_UNREADABLE`, `LEDGER_REFUSED` */
export function personOf(ledger: Ledger, file: string): { by: string; pen: Pen } {
  expectGuarded(file, 'secret');
  const pem = Buffer.from(readInput(file, 4096));
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: pem, passphrase: process.env.CONCORDAT_KEY_PASSWORD ?? '' });
  } catch {
    inputError(file, 'it is no private key in PEM, or CONCORDAT_KEY_PASSWORD does not open it');
  }
  if (key.asymmetricKeyType !== 'ed25519') inputError(file, 'it is no Ed25519 key');
  const own = publicHex(key);
  const { name } =
    ledger.journal.people.find((each) => each.key === own) ?? refused('this key is not in the bank’s policy');
  return { by: name, pen: (message) => sign(null, message, key) };
}

/** Lends the bank's identity key, and erases it. @throws `INPUT_UNREADABLE`, `NODE_KEYS_MISMATCH` */
export async function withBankKey<T>(
  ledger: Ledger,
  keystore: string | undefined,
  flags: OpeningFlags,
  use: (pen: Pen, index: number) => T,
): Promise<T> {
  if (!keystore) usageError('the node has a signer, which signs nothing of the ledger: give --keystore');
  const { suite, bank } = ledger.options;
  expectGuarded(keystore, 'secret');
  const secrets = await openKeystore(keystore, flags, suite.bls);
  try {
    const index = ownIndex(ledger.manifest, bank, secrets, suite);
    return use((message) => secrets.use('identity', (key) => suite.identity.sign(key, message)), index);
  } finally {
    secrets.erase();
  }
}
