/**
 * The reader for DuckDB files. It needs the optional package `@duckdb/node-api`.
 *
 * @module concordat/sources/duckdb
 *
 * @categoryDescription Reading
 * Open a source for `readSource` of `concordat/sources`.
 */

import { expectSupportedOptions } from '../../options.js';
import { openSandboxed } from '../../sandbox/open.js';
import type { Source, SourceOptions } from '../../source.js';

/**
 * Opens a table or query of a DuckDB file for streaming. Rows are numbered from 1. The file is opened
 * read-only, in UTC, without access to other files, the network or extensions. A needed column is refused if
 * it is nested, or is floating-point and the dialect's `floats` is not `round`. The file is decoded in a
 * child process, limited by `memoryMiB` and `timeoutSeconds`.
 * @throws a `SOURCE_…` or `CSV_…` code
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { readSource } from 'concordat/sources';
 * import { openDuckdb } from 'concordat/sources/duckdb';
 *
 * const schema = defineSchema({
 *   name: 'accounts', version: 1, absence: 'vote', key: ['id'],
 *   fields: { id: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const { dataset } = await readSource(schema, await openDuckdb('ledger.duckdb', { query: 'SELECT id, balance FROM accounts' }));
 * console.log(dataset.toObjects()); // [ { id: 1n, balance: '12.50' } ]
 * ```
 * @category Reading
 * @stable
 */
export async function openDuckdb(path: string, options: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, options, 'table', 'query', 'timeoutSeconds', 'memoryMiB');
  return openSandboxed('duckdb', path, options);
}
