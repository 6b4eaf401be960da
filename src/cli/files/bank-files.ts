import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { Option } from 'commander';
import { wholeNumber } from '../../cli/options.js';
import type { Bls } from '../../crypto/bls/bls.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { DEFAULT_KEYSTORE_COST, MAX_OPENING_COST, MIN_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import { type UnlockOptions, unlockKeystore } from '../../node/keys/keystore.js';
import {
  readSetupDocument,
  SETUP_FORMATS,
  type SetupDocument,
} from '../../protocol/config/joining-documents.js';
import { jsonText } from '../../report/artifacts.js';
import { exitCodeOf } from '../../report/terminal/failure.js';
import { asInput, inputError, outputError, usageError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';
import { PUBLIC_FILE, writeNewFiles } from '../../system/output.js';
import { keystoreTerminal } from '../terminal/secret-input.js';

/** The files of one bank, all beside its keystore: what it published is at hand when it goes on. */
export interface BankFiles {
  readonly keystore: string;
  readonly keys: string;
  readonly reveal: string;
  readonly signature: string;
}

/** The files that belong to a keystore: `bank-a.keystore.json` has `bank-a.pub.json` and so on. */
export function bankFiles(keystore: string): BankFiles {
  const stem = keystore.replace(/(\.keystore)?\.json$/, '');
  return {
    keystore,
    keys: `${stem}.pub.json`,
    reveal: `${stem}.reveal.json`,
    signature: `${stem}.signature.json`,
  };
}

/**
 * A document that banks exchange.
 * @throws {@link InputOutputError} `INPUT_UNREADABLE`
 */
function readDocument(file: string): SetupDocument {
  const json = readJson(file);
  return asInput(file, () => readSetupDocument(json));
}

/** A document of one of these kinds. */
export function readOneOf<const K extends SetupDocument['kind']>(
  file: string,
  kinds: readonly K[],
): Extract<SetupDocument, { kind: K }> {
  const document = readDocument(file);
  if (!kinds.some((kind) => kind === document.kind))
    inputError(file, `"format" is not ${kinds.map((kind) => SETUP_FORMATS[kind]).join(' or ')}`);
  return document as Extract<SetupDocument, { kind: K }>;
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

/**
 * Writes a document that must never change once it is out; the same again is no fault.
 * @param conflict what it means that another one is there
 * @throws {@link InputOutputError} `OUTPUT_FAILED`
 */
export function writeOnce(path: string, document: object, conflict: string): void {
  const text = jsonText(document);
  if (!existsSync(path)) writeNewFiles([{ path, text, mode: PUBLIC_FILE }]);
  else if (!Buffer.from(text).equals(readInput(path))) outputError(path, conflict);
}

/**
 * Documents that banks exchange, each given once.
 * @throws {@link InputOutputError} `USAGE_INVALID` for a file that is given twice, or two of one bank that are of one kind;
 * `INPUT_UNREADABLE`
 */
export function readDocuments(files: readonly string[]): SetupDocument[] {
  const fileOf = new Map<string, string>();
  for (const file of files) {
    const path = resolve(file);
    if (fileOf.has(path)) usageError(`${file} is given twice`);
    fileOf.set(path, file);
  }
  const owners = new Map<string, string>();
  return files.map((file) => {
    const document = readDocument(file);
    const bank = bankOf(document);
    const other = bank === null ? undefined : owners.get(`${document.kind} ${bank}`);
    if (other !== undefined) usageError(`${file}: ${bank} has the same document in ${other}`);
    if (bank !== null) owners.set(`${document.kind} ${bank}`, file);
    return document;
  });
}

function bankOf(document: SetupDocument): string | null {
  switch (document.kind) {
    case 'keys':
      return document.keys.id;
    case 'reveal':
      return document.reveal.id;
    case 'signature':
      return document.signature.id;
    case 'proposal':
      return null;
  }
}

/** Refuses to go on without a file that an earlier command wrote beside the keystore. */
export function expectEarlier(path: string, command: string): void {
  if (!existsSync(path)) usageError(`${path} is not there: it is written by \`concordat ${command}\``);
}

/** Runs a command; with `--json` what does not verify is told on stdout too. */
export async function toldAsJson(isJson: boolean | undefined, command: () => Promise<void>): Promise<void> {
  try {
    await command();
  } catch (error) {
    if (isJson && isConcordatError(error) && exitCodeOf(error) === 1)
      process.stdout.write(jsonText({ valid: false, code: error.code, reason: error.message }));
    throw error;
  }
}
