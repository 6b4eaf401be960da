// Keeps the output of a command from overwriting a real consortium's manifest.

import { join } from 'node:path';
import { throwOutputError } from '../../system/errors.js';
import { existsSync, readFileSync } from '../../system/files.js';

/**
 * Refuses an output directory whose `manifest.json` is anything but the manifest of a dry run. A real
 * manifest cannot be recreated, because banks reveal their shares of the seed only once. Call it before a
 * run, and again before writing.
 * @throws `OUTPUT_FAILED`
 */
export function expectNoRealManifest(directory: string): void {
  const path = join(directory, 'manifest.json');
  if (existsSync(path) && !isDryRunManifest(path)) {
    throwOutputError(
      path,
      'it is not the manifest of a dry run of this version, and is not overwritten; choose another --out',
    );
  }
}

/**
 * Returns whether a file claims to be the manifest of a dry run. Nothing is verified: this guards against a
 * mistake, not against tampering.
 */
function isDryRunManifest(path: string): boolean {
  try {
    const { format, dryRun } = JSON.parse(readFileSync(path, 'utf8')) as Record<string, unknown>;
    return format === 'concordat-manifest' && dryRun === true;
  } catch {
    return false;
  }
}
