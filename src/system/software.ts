import { createRequire } from 'node:module';

function readVersion(): string {
  try {
    return createRequire(import.meta.url)('concordat/package.json').version;
  } catch {
    // A program that has bundled this package may run without its package.json.
    return 'unknown';
  }
}

/**
 * The version of this package. It is read once, because an upgrade may replace the files of a running
 * process.
 */
export const SOFTWARE_VERSION = readVersion();
