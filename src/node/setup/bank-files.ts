import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Bls } from '../../crypto/bls/bls.js';
import {
  readSetupDocument,
  SETUP_FORMATS,
  type SetupDocument,
} from '../../protocol/config/joining-documents.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { asInput, inputError, outputError, usageError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';
import { PUBLIC_FILE, writeNewFiles } from '../../system/output.js';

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
export function readSetupFile<const K extends SetupDocument['kind']>(
  file: string,
  kinds: readonly K[],
): Extract<SetupDocument, { kind: K }> {
  const document = readDocument(file);
  if (!kinds.some((kind) => kind === document.kind))
    inputError(file, `"format" is not ${kinds.map((kind) => SETUP_FORMATS[kind]).join(' or ')}`);
  return document as Extract<SetupDocument, { kind: K }>;
}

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
export function readSetupFiles(files: readonly string[]): SetupDocument[] {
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
export function expectWrittenBy(path: string, command: string): void {
  if (!existsSync(path)) usageError(`${path} is not there: it is written by \`concordat ${command}\``);
}

/**
 * Refuses an output directory in which `manifest.json` is anything but the manifest of a rehearsal. That of a founding cannot
 * be made again, since its banks open their shares of the seed once; neither is any other file of that name ours to replace.
 * Asked before a run, and again before its files are written.
 *
 * @throws {@link InputOutputError} `OUTPUT_FAILED`
 */
export function expectNoRealManifest(directory: string): void {
  const path = join(directory, 'manifest.json');
  if (existsSync(path) && !isRehearsal(path))
    outputError(path, 'it is not the manifest of a rehearsal, and is not overwritten; choose another --out');
}

/**
 * Refuses to write a manifest over that of another founding; over itself, or a rehearsal's, it may be written.
 * @throws {@link InputOutputError} `OUTPUT_FAILED`
 */
export function expectNoOtherManifest(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') !== text && !isRehearsal(path))
    outputError(path, 'it is another file than this manifest, and is not overwritten; choose another --out');
}

/** What the document says of itself will do: this guards against a slip, and not against who altered it. */
function isRehearsal(path: string): boolean {
  try {
    const { format, rehearsal } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
    return format === 'concordat-manifest' && rehearsal === true;
  } catch {
    return false;
  }
}

/** Reads the manifest that `--succeeds` names, if the option is given. @throws `INPUT_UNREADABLE` */
export function readPredecessor(file: string | undefined, bls: Bls): Manifest | undefined {
  if (file === undefined) return undefined;
  const json = readJson(file);
  return asInput(file, () => readManifest(json, defaultSuite(bls)));
}
