/**
 * The reader for Parquet files. It needs the optional packages `hyparquet` and `fzstd`.
 *
 * @packageDocumentation
 */

import { expectSupportedOptions } from '../../options.js';
import { openSandboxed } from '../../sandbox/open.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * Opens a Parquet file, which is read one page of each needed column at a time. Rows are numbered from 1.
 * Decimals and times are converted exactly from the stored integers. Floating-point and nested columns are
 * refused if they are needed. Page checksums are verified if present. The file is decoded in a child process,
 * limited by `memoryMiB` and `timeoutSeconds`.
 * @throws `SourceError`
 */
export async function openParquet(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options);
  return openSandboxed('parquet', path, options);
}
