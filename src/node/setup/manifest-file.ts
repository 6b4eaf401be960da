import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Bls } from '../../crypto/bls/bls.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { asInput, outputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';

/**
 * Refuses an output directory in which `manifest.json` is anything but the manifest of a rehearsal. That of a founding cannot
 * be made again, since its banks open their shares of the seed once; neither is any other file of that name ours to replace.
 * Asked before a run, and again before its files are written.
 *
 * @throws {@link InputOutputError} `OUTPUT_FAILED`
 */
export function expectNoFounding(directory: string): void {
  const path = join(directory, 'manifest.json');
  if (existsSync(path) && !isRehearsal(path))
    outputError(path, 'it is not the manifest of a rehearsal, and is not overwritten; choose another --out');
}

/**
 * Refuses to write a manifest over that of another founding; over itself, or a rehearsal's, it may be written.
 * @throws {@link InputOutputError} `OUTPUT_FAILED`
 */
export function expectNoOther(path: string, text: string): void {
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
