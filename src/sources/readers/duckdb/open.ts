// The reader for DuckDB files. It needs the optional package `@duckdb/node-api`.

import { expectSupportedOptions } from '../../options.js';
import { openSandboxed } from '../../sandbox/open.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * Opens a table or query of a DuckDB file for streaming. Rows are numbered from 1. The file is opened
 * read-only, in UTC, without access to other files, the network or extensions. A needed column is refused if
 * it is nested, or is floating-point and the dialect's `floats` is not `round`. The file is decoded in a
 * child process, limited by `memoryMiB` and `timeoutSeconds`.
 * @throws a `ConcordatError` with the details of a `SourceError`
 */
export async function openDuckdb(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options, 'table', 'query');
  return openSandboxed('duckdb', path, options);
}
