import { createPrivateKey, createPublicKey, type KeyObject, sign } from 'node:crypto';
import { inputError } from '../../system/errors.js';
import { expectPermissions, readInput } from '../../system/input.js';
import type { SignFunction } from './contract.js';
import type { Ledger } from './ledger.js';
import { ledgerError } from './statements.js';

/** The public part of a person's key, as a policy has it. */
export const publicKeyHex = (key: KeyObject): string =>
  Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x!, 'base64url').toString('hex');

/** Who of the policy has this key: Ed25519 in PKCS #8 (RFC 8410). @throws `INPUT_UNREADABLE`, `LEDGER_REFUSED` */
export function loadPersonKey(ledger: Ledger, file: string): { by: string; sign: SignFunction } {
  expectPermissions(file, 'secret');
  const pem = Buffer.from(readInput(file, 4096));
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: pem, passphrase: process.env.CONCORDAT_KEY_PASSWORD ?? '' });
  } catch {
    inputError(file, 'it is no private key in PEM, or CONCORDAT_KEY_PASSWORD does not open it');
  }
  if (key.asymmetricKeyType !== 'ed25519') inputError(file, 'it is no Ed25519 key');
  const own = publicKeyHex(key);
  const { name } =
    ledger.journal.people.find((each) => each.key === own) ??
    ledgerError('this key is not in the bank’s policy');
  return { by: name, sign: (message) => sign(null, message, key) };
}
