/**
 * A token keystore: the file that takes the place of an encrypted keystore for a bank whose keys are in a
 * hardware token. It names the token, and holds the keys that only that token can decrypt.
 */

import { isAbsolute } from 'node:path';
import * as v from 'valibot';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { throwInputError } from '../../system/errors.js';
import { expectPermissions, readJson } from '../../system/input.js';
import { Token, type TokenOptions } from './token.js';

const FORMAT = 'concordat-token-keystore';

const shape = v.strictObject({
  format: v.literal(FORMAT),
  version: v.literal(1),
  module: v.pipe(v.string(), v.check(isAbsolute)),
  label: v.string(),
  wrapped: v.pipe(v.string(), v.regex(/^([0-9a-f]{2})+$/)),
});

/** The contents of a token keystore. `module` and `label` are those of {@link TokenOptions}. */
export type TokenKeystore = v.InferOutput<typeof shape>;

/**
 * Reads a token keystore. Returns null if the file is JSON of another kind.
 * @throws `INPUT_UNREADABLE`
 */
export function readTokenKeystore(file: string): TokenKeystore | null {
  const json = readJson(file);
  if (!v.is(v.object({ format: v.literal(FORMAT) }), json)) return null;
  const parsed = v.safeParse(shape, json);
  if (!parsed.success) {
    throwInputError(file, `"${v.getDotPath(parsed.issues[0])}" is damaged. Restore this file from a backup`);
  }
  // The file names code that this process will run.
  expectPermissions(file, 'secret');
  expectPermissions(parsed.output.module, 'trusted');
  return parsed.output;
}

/**
 * Logs in to a keystore's token, and returns the bank's secrets. The session lasts until they are erased.
 * @throws `TokenError`
 */
export async function openTokenKeystore(
  { module, label, wrapped }: TokenKeystore,
  options: Omit<TokenOptions, 'module' | 'label'>,
): Promise<BankSecrets> {
  const token = await Token.open({ ...options, module, label });
  try {
    return token.unwrap(fromHex(wrapped));
  } catch (error) {
    token.close();
    throw error;
  }
}

/**
 * Puts a bank's keys under a token, and returns their token keystore once the token has shown that it can
 * open it. If any step fails, the keys that it has created in the token are removed.
 * @param save stores the keystore, as the last step
 * @throws `TokenError`, or the error of `save`
 */
export async function enrolInToken(
  secrets: BankSecrets,
  options: TokenOptions,
  save?: (keystore: TokenKeystore) => void,
): Promise<TokenKeystore> {
  const { module, label } = options;
  const token = await Token.open(options);
  let unwrapped: BankSecrets | undefined;
  try {
    const wrapped = token.enrol(secrets);
    unwrapped = token.unwrap(wrapped);
    const keystore = { format: FORMAT, version: 1, module, label, wrapped: toHex(wrapped) } as const;
    save?.(keystore);
    return keystore;
  } catch (error) {
    token.undoEnrolment(secrets.publicIdentity(), error);
    throw error;
  } finally {
    // Erasing ends the session, so it comes after the removal.
    unwrapped?.erase();
    token.close();
  }
}
