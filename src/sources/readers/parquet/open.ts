// The reader for Parquet files. It needs the optional package `hyparquet`, and for files
// that are compressed with LZ4 also `lz4-napi`.

import { expectSupportedOptions } from '../../options.js';
import { openSandboxed } from '../../sandbox/open.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * Opens a Parquet file, which is read one page of each needed column at a time. Rows are numbered from 1.
 * Decimals and times are converted exactly from the stored integers. A needed column is refused if it is
 * nested, or is floating-point and the dialect's `floats` is not `round`. Page checksums are verified if
 * present. The file is decoded in a child process, limited by `memoryMiB` and `timeoutSeconds`.
 * @throws a `ConcordatError` with the details of a `SourceError`
 */
export async function openParquet(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options);
  return openSandboxed('parquet', path, options);
}
