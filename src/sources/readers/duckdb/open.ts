/**
 * Records from DuckDB files. It needs the optional package `@duckdb/node-api`.
 *
 * @packageDocumentation
 */

import { openApart } from '../../apart.js';
import { expectSupportedOptions } from '../../options.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * A table or query of a DuckDB file, streamed; positions count rows from 1. The file is opened to be read only, in UTC, with no
 * access to other files, the network or extensions. Wanted columns of floats, and nested ones, are refused.
 * It is decoded in a child process, within `memoryMiB` and `timeoutSeconds`.
 * @throws `SourceError`
 */
export async function openDuckdb(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options, 'table', 'query');
  return openApart('duckdb', path, options);
}
