import { Option } from 'commander';
import type { Bls } from '../../crypto/bls/bls.js';
import { asInput } from '../../node/keys/bank-files.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { readJson } from '../../system/input.js';

/** `--shares`. */
export const sharesOption = (): Option =>
  new Option(
    '--shares <folder>',
    'the bank’s shares of the key of tags (default: shares, beside the keystore)',
  );

/** `--lost-share`. */
export const lostShareOption = (): Option =>
  new Option('--lost-share', 'this bank has lost its share of the key of tags, and is to get another');

/** `--new-key`. */
export const newKeyOption = (): Option =>
  new Option('--new-key', 'replace the key of tags: every book is tagged again');

/** `--succeeds`. */
export const succeedsOption = (): Option =>
  new Option('--succeeds <file>', 'the manifest in force, whose profile and key of tags are handed on');

/** Reads the manifest that `--succeeds` names, if the option is given. @throws `INPUT_UNREADABLE` */
export function readPredecessor(file: string | undefined, bls: Bls): Manifest | undefined {
  if (file === undefined) return undefined;
  const json = readJson(file);
  return asInput(file, () => readManifest(json, defaultSuite(bls)));
}
