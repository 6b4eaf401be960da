/**
 * Stores a bank's shares of the OPRF key, and its one-time secret for the DKG, in files encrypted under its
 * vault key.
 */

import { dirname, join } from 'node:path';
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import * as v from 'valibot';
import { isShareOf } from '../../consortium/dkg/dkg.js';
import { dkgHash } from '../../consortium/dkg/dleq.js';
import type { Shareholders } from '../../consortium/dkg/resharing-rules.js';
import { header, hex, hexOf } from '../../consortium/manifest/document-shapes.js';
import type { OprfTerms } from '../../consortium/manifest/oprf-terms.js';
import { toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { keyedHash } from '../../crypto/hashes/hash.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { unlessRefused } from '../../errors/error.js';
import { asOutput, throwInputError } from '../../system/errors.js';
import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from '../../system/files.js';
import { expectPermissions, readInput, readJson } from '../../system/input.js';
import { jsonText } from '../../system/json-file.js';
import { createFiles, makeDirectory, SECRET_FILE, SECRET_FOLDER } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';

const FORMAT = 'concordat-share';
const shape = v.strictObject({
  ...header(FORMAT),
  after: v.nullable(hexOf(16)),
  salt: hex(32),
  encrypted: hex(48),
});

/** Returns the default folder for a bank's OPRF key shares. */
export const sharesBeside = (keystore: string): string => join(dirname(keystore), 'shares');

/**
 * Returns the path of one bank's file in a folder. The name is escaped, because a manifest allows slashes in
 * it.
 */
export const fileOfBank = (folder: string, bank: string, kind: string): string =>
  join(folder, `${bank.replaceAll(/[%/\\:]/g, encodeURIComponent)}.${kind}.json`);

const sharingId = ({ commitments }: OprfTerms): string =>
  toHex(dkgHash('sharing', ...commitments).subarray(0, 16));

/**
 * Returns the path of a bank's share. Each sharing of the key has its own file, so that a new share never
 * replaces one that is still needed.
 */
export const shareFile = (folder: string, terms: OprfTerms, bank: string): string =>
  fileOfBank(folder, bank, `${sharingId(terms)}.share`);

/** Returns the file that holds a bank's one-time secret from its DKG offer until it has its share. */
export const oneTimeFile = (folder: string, bank: string): string => fileOfBank(folder, bank, 'one-time');

/**
 * Returns the cipher for one file. The salt makes the key unique, so the nonce can be zero. The label
 * `tag-key` is part of the format. It authenticates `after`, which decides when the secret is erased.
 */
const cipherOf = (secrets: BankSecrets, salt: Uint8Array, after: string | null) =>
  chacha20poly1305(
    secrets.use('vault', (key) => keyedHash('tag-key', key, utf8('file'), salt)),
    new Uint8Array(12),
    utf8(after ?? ''),
  );

/**
 * Encrypts a 32-byte secret under the bank's vault key, and writes it durably to a new file that only its
 * owner can read.
 * @param succeeded the OPRF terms of the manifest in force, if the secret is for a successor manifest
 * @throws `OUTPUT_FAILED`
 */
export function writeSecret(
  path: string,
  secret: Uint8Array,
  secrets: BankSecrets,
  succeeded?: OprfTerms,
): void {
  const after = succeeded ? sharingId(succeeded) : null;
  const salt = randomBytes(32);
  const encrypted = toHex(cipherOf(secrets, salt, after).encrypt(secret));
  asOutput(dirname(path), () => makeDirectory(dirname(path), SECRET_FOLDER));
  const text = jsonText({ format: FORMAT, version: 1, after, salt: toHex(salt), encrypted });
  createFiles([{ path, text, mode: SECRET_FILE }]);
}

/**
 * Reads a secret that {@link writeSecret} wrote.
 * @throws `INPUT_UNREADABLE`, also if other users can access the file
 */
export function readSecret(path: string, secrets: BankSecrets): Uint8Array {
  expectPermissions(dirname(path), 'trusted');
  expectPermissions(path, 'secret');
  const parsed = v.safeParse(shape, readJson(path));
  if (!parsed.success) {
    throwInputError(
      path,
      'it is damaged, or is not a share file. Move it away, and run `concordat node check`',
    );
  }
  const cipher = cipherOf(secrets, parsed.output.salt, parsed.output.after);
  try {
    return cipher.decrypt(parsed.output.encrypted);
  } catch {
    return throwInputError(
      path,
      'it was altered, or belongs to another keystore. Put the right keystore back, or move this file away. Then run `concordat node check`',
    );
  }
}

/**
 * Overwrites and removes a file, if it exists. This does not reach snapshots, backups or blocks that the disk
 * has remapped.
 * @throws `OUTPUT_FAILED`
 */
export function eraseSecret(path: string): void {
  if (!existsSync(path)) return;
  asOutput(path, () => {
    writeFileSync(path, new Uint8Array(statSync(path).size), { flag: 'r+', flush: true });
    rmSync(path);
  });
}

/**
 * Returns whether a secret's file is gone, or a crash has interrupted {@link eraseSecret} and left zeros in
 * it. A single zero is damage, because one flipped bit turns a space into it.
 */
export const isErased = (path: string): boolean =>
  !existsSync(path) || Buffer.from(readInput(path)).includes('\0\0');

/**
 * Stores a share.
 * @param after the OPRF terms of the manifest in force, if `terms` belong to a successor manifest
 * @throws `OUTPUT_FAILED`
 */
export function writeShare(
  folder: string,
  terms: OprfTerms,
  bank: string,
  share: Uint8Array,
  secrets: BankSecrets,
  after?: OprfTerms,
): void {
  writeSecret(shareFile(folder, terms, bank), share, secrets, after);
}

/**
 * Reads a bank's 32-byte share under a manifest, and verifies it against the manifest's commitments.
 * @throws `INPUT_UNREADABLE`
 */
export function readShare(
  folder: string,
  { oprf, banks }: Pick<Shareholders, 'banks'> & { readonly oprf?: OprfTerms | null | undefined },
  bank: string,
  secrets: BankSecrets,
): Uint8Array {
  if (!oprf) throwInputError(folder, 'the manifest has no OPRF key');
  const path = shareFile(folder, oprf, bank);
  if (isErased(path)) {
    throwInputError(
      path,
      [
        'the share of the OPRF key is missing.',
        'If it is lost, all banks run `concordat node change --refresh-shares`, and this bank adds --lost-share.',
        'Programs pass refreshShares and lostShare to changeConsortium',
      ].join(' '),
    );
  }
  const share = readSecret(path, secrets);
  const index = banks.findIndex(({ id }) => id === bank);
  if (!isShareOf(oprf, index, share)) {
    throwInputError(
      path,
      `it is not the share of ${bank} under this manifest. Move it away, and run \`concordat node check\``,
    );
  }
  return share;
}

/**
 * Erases a bank's share under the terms `old`, and its secrets for proposed successors of `old` (and of
 * those, in turn) that never came into force. They must go too: they are shares of the same key, or a
 * one-time secret that decrypts such a share from the public dealings. Call it only once the terms `inForce`
 * have taken effect. Nothing is erased if both terms have the same sharing.
 * @throws `OUTPUT_FAILED`
 */
export function eraseShare(folder: string, old: OprfTerms, bank: string, inForce: OprfTerms): void {
  const gone = sharingId(old);
  const kept = sharingId(inForce);
  if (gone === kept || !existsSync(folder)) return;
  const files = readdirSync(folder).flatMap((file) => {
    const path = join(folder, file);
    // A crash may have left a secret under its temporary name.
    const target = path.replace(/\.tmp-[0-9a-f]+$/, '');
    const name = /\.([0-9a-f]{32})\.share\.json$/.exec(target)?.[1];
    const own = name ? fileOfBank(folder, bank, `${name}.share`) : oneTimeFile(folder, bank);
    if (name === kept || target !== own) return [];
    const parsed = v.safeParse(
      shape,
      unlessRefused(() => readJson(path)),
    );
    return [{ path, name, after: parsed.success ? parsed.output.after : null }];
  });
  const dead = new Set(files.filter(({ name, after }) => name === gone || after === gone));
  for (const { name } of dead) for (const file of files) if (file.after === name) dead.add(file);
  // Erases the latest first, so that after a crash each remaining file can still be found through its
  // predecessor.
  const paths = [...dead].map(({ path }) => path).reverse();
  for (const path of paths) eraseSecret(path);
}
