/**
 * The reader for PostgreSQL. It needs the optional package `pg`.
 *
 * @module concordat/sources/postgres
 *
 * @categoryDescription Reading
 * Open a source for `readSource` of `concordat/sources`.
 */

import { databaseUrl } from '../../locate.js';
import { expectSupportedOptions, limitsOf, queryOf } from '../../options.js';
import { BATCH_ROWS, type Source, type SourceOptions } from '../../source.js';
import { sourceError } from '../../source-error.js';
import { columnTypes, createConnection, setFormats } from './connection.js';

const BEGIN = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; ${setFormats('LOCAL')}; SET LOCAL cursor_tuple_fraction = 1`;

/**
 * Opens a `table` or `query` through a server-side cursor, in one read-only transaction in UTC, so that all
 * rows come from one snapshot. Rows are numbered from 1. Values are read as the server's text.
 * Money and bytea columns are refused if they are needed, and so are floating-point columns unless the
 * dialect's `floats` is `round`. The server is trusted not to send a batch that exceeds memory.
 *
 * @param address `postgres://user@host:port/database`, without a password. A remote server must present a
 * valid certificate for its name, unless the URL sets `sslmode`.
 * @throws a `SOURCE_…` or `CSV_…` code. No error contains the password
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { readSource } from 'concordat/sources';
 * import { openPostgres } from 'concordat/sources/postgres';
 *
 * const schema = defineSchema({
 *   name: 'accounts', version: 1, absence: 'vote', key: ['id'],
 *   fields: { id: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const url = process.env.DATABASE_URL!; // such as postgres://bank@db.example/ledger, with the password in PGPASSWORD
 * const { dataset } = await readSource(schema, await openPostgres(url, { table: 'accounts' }));
 * console.log(dataset.toObjects()); // [ { id: 1n, balance: '12.50' } ]
 * ```
 * @category Reading
 * @stable
 */
export async function openPostgres(address: string, options: SourceOptions = {}): Promise<Source> {
  // This comes first, because all other errors quote the address.
  databaseUrl(address);
  const name = address;
  expectSupportedOptions(name, options, 'table', 'query');
  const query =
    queryOf(name, options) ??
    sourceError('SOURCE_INVALID', name, 'name a table after a #, or give a "query"');
  const { timeoutMs } = limitsOf(name, options);
  const { client, close, failed } = await createConnection(address, options, {
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
  });
  const fetch = (count: number) =>
    client.query<(string | null)[]>({ text: `FETCH FORWARD ${count} FROM records`, rowMode: 'array' });
  const begin = async () => {
    await client.connect();
    await client.query(`${BEGIN}; SET LOCAL statement_timeout = ${timeoutMs}`);
    // Turning row security off does not bypass a policy. It makes the query fail if a policy might hide rows,
    // as in pg_dump.
    await client.query(`SET LOCAL row_security = ${options.rowSecurity ? 'on' : 'off'}`);
    // The extended protocol allows only one statement, so the query cannot end the transaction and run more.
    const declare = { text: `DECLARE records NO SCROLL CURSOR FOR ${query}`, queryMode: 'extended' };
    await client.query(declare);
    return fetch(0);
  };
  const { fields } = await begin().catch(failed);
  async function* batches(wanted?: ReadonlySet<number>) {
    const { typed, floats } = columnTypes(name, fields, options, wanted);
    for (let line = 1; ; ) {
      const { rows } = await fetch(4 * BATCH_ROWS).catch(failed);
      if (rows.length === 0) return;
      yield rows.map((row) => ({ line: line++, cells: row.map((cell) => cell ?? ''), typed, floats }));
    }
  }
  const header = { line: 1, cells: fields.map((field) => field.name) };
  return { name, header, notices: [], dialect: options.dialect, batches, close };
}
