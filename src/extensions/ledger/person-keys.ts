import { createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';
import { throwInputError } from '../../system/errors.js';
import { expectPermissions, readInput } from '../../system/input.js';
import type { SignFunction } from './contract.js';
import type { Ledger } from './ledger.js';
import { throwLedgerError } from './statements.js';

/** Returns the public key of a person's private key, in the hexadecimal form that a policy uses. */
export const publicKeyHex = (key: KeyObject): string =>
  Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x!, 'base64url').toString('hex');

/**
 * Loads a person's Ed25519 key from a PKCS #8 file (RFC 8410), and finds that person in the policy.
 * @throws `INPUT_UNREADABLE`, `LEDGER_REFUSED`
 */
export function loadPersonKey(ledger: Ledger, file: string): { by: string; sign: SignFunction } {
  expectPermissions(file, 'secret');
  const pem = Buffer.from(readInput(file, 4096));
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: pem, passphrase: process.env.CONCORDAT_KEY_PASSWORD ?? '' });
  } catch {
    throwInputError(file, 'it is not a private key in PEM, or CONCORDAT_KEY_PASSWORD does not open it');
  }
  if (key.asymmetricKeyType !== 'ed25519') throwInputError(file, 'it is not an Ed25519 key');
  const own = publicKeyHex(key);
  const { name } =
    ledger.journal.people.find((each) => each.key === own) ??
    throwLedgerError('this key is not in the bank’s policy. Have it added with `concordat breaks policy`');
  return { by: name, sign: (message) => sign(null, message, key) };
}
