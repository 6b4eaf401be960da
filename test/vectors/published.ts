/** Gives tests the published vectors, which README.md in this folder describes. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, it } from 'vitest';
import { externalPath, HAS_EXTERNAL_DATA } from '../external-data.js';

const FOLDER = HAS_EXTERNAL_DATA ? externalPath('vectors') : resolve(import.meta.dirname, '../../.vectors');

/** Reads a file of vectors, such as `bip-0039/vectors.json`. */
export const readVectors = (name: string): string => readFileSync(join(FOLDER, name), 'utf8');

/**
 * Declares a suite that reads published vectors. If they have not been fetched, one skipped test stands for the suite and
 * `body` is not called. Under `CONCORDAT_TEST_STRICT`, which CI sets, the suite fails instead.
 */
export function describeWithVectors(name: string, body: () => void): void {
  if (HAS_EXTERNAL_DATA || process.env.CONCORDAT_TEST_STRICT || existsSync(FOLDER)) describe(name, body);
  else it.skip(`${name} (needs \`node tools/vectors/fetch.mjs\`)`);
}
