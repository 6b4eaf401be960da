import { resolve } from 'node:path';
import { describe, it } from 'vitest';

const FOLDER = process.env.CONCORDAT_TEST_DATA || undefined;

/** Whether the external files are available. */
export const HAS_EXTERNAL_DATA = FOLDER !== undefined;

/** Returns the absolute path of an external file. */
export function externalPath(path: string): string {
  if (FOLDER === undefined) throw new Error('CONCORDAT_TEST_DATA is not set');
  return resolve(FOLDER, path);
}

/**
 * Declares a suite that reads external files. Without them, one skipped test stands for the suite and `body` is not called,
 * so it may read the files while it declares its tests.
 */
export function describeWithExternalData(name: string, body: () => void): void {
  if (HAS_EXTERNAL_DATA) describe(name, body);
  else it.skip(`${name} (needs CONCORDAT_TEST_DATA)`);
}
