/**
 * Records from Parquet files. It needs the optional packages `hyparquet` and `fzstd`.
 *
 * @packageDocumentation
 */

import { openApart } from '../../apart.js';
import { expectSupportedOptions } from '../../options.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * A Parquet file, a page of each wanted column at a time; positions count rows from 1. Decimals and times are made from the
 * integers in the file. Wanted columns of floats, and nested ones, are refused. Checksums of pages are checked where there are any.
 * It is decoded in a child process, within `memoryMiB` and `timeoutSeconds`.
 * @throws `SourceError`
 */
export async function openParquet(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options);
  return openApart('parquet', path, options);
}
