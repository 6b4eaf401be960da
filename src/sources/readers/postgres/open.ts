/**
 * Records from PostgreSQL. It needs the optional package `pg`.
 *
 * @packageDocumentation
 */

import { databaseUrl } from '../../locate.js';
import { expectSupportedOptions, limitsOf, queryOf } from '../../options.js';
import { BATCH_ROWS, type Source, type SourceOptions } from '../../source.js';
import { columnTypeError, importOptional, sourceError, sourceFailed } from '../../source-error.js';

/** Types by their numbers in `pg_type`; a domain comes as its base. */
const BOOLEAN = 16;
/** Integers, numeric, date, timestamps. */
const TYPED = new Set([20, 21, 23, 1700, 1082, 1114, 1184]);
/** Their text depends on rounding, a locale or a setting. All others are read as the server writes them. */
const REFUSED = new Map([
  [17, 'bytea'],
  [700, 'real'],
  [701, 'double precision'],
  [790, 'money'],
]);
const BEGIN = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL DateStyle = 'ISO, YMD'; SET LOCAL TimeZone = 'UTC';
  SET LOCAL IntervalStyle = 'iso_8601'; SET LOCAL client_encoding = 'UTF8'; SET LOCAL cursor_tuple_fraction = 1`;

/**
 * A `table` or `query`, by a cursor on the server in one read-only transaction in UTC: all rows are of the moment at which it was
 * opened. Positions count rows from 1. Values come as the server's texts; wanted columns of floats, money and bytes are refused.
 * The server is trusted not to send more in one batch than fits in memory.
 *
 * @param address `postgres://user@host:port/database`, without a password. Another machine must show a certificate for its name,
 * unless the URL has an `sslmode`.
 * @throws `SourceError`, which never holds the password
 */
export async function openPostgres(address: string, options: SourceOptions = {}): Promise<Source> {
  const url = databaseUrl(address);
  const name = address;
  expectSupportedOptions(name, options, 'table', 'query');
  const query =
    queryOf(name, options) ??
    sourceError('SOURCE_INVALID', name, 'name a table after a #, or give a "query"');
  const { timeoutMs } = limitsOf(name, options);
  const { default: pg } = await importOptional(name, 'pg', import('pg'));
  let client: InstanceType<typeof pg.Client> | undefined;
  const close = async (): Promise<void> => {
    const ended = client?.end();
    // A server that has gone silent would never close its side.
    client?.connection.stream.destroy();
    await ended;
  };
  const failed = async (error: unknown): Promise<never> => {
    await close();
    const { message, code } = error as NodeJS.ErrnoException;
    const remedy = /row-level security/.test(message)
      ? '; "rowSecurity": true reads the rows that it shows'
      : '';
    const text = (message || String(code)) + remedy;
    const password = options.password ?? client?.password;
    return sourceFailed(name, password ? text.replaceAll(password, '…') : text);
  };
  const fetch = (count: number) =>
    client!.query<(string | null)[]>({ text: `FETCH FORWARD ${count} FROM records`, rowMode: 'array' });
  const begin = async () => {
    client = new pg.Client({
      connectionString: connectionString(url, options.password),
      fallback_application_name: 'concordat',
      connectionTimeoutMillis: timeoutMs,
      query_timeout: timeoutMs,
      types: {
        getTypeParser: (type: number) => (text: string) => (type === BOOLEAN ? String(text === 't') : text),
      },
    });
    // A connection that breaks between two batches fails the next.
    client.on('error', () => {});
    await client.connect();
    await client.query(`${BEGIN}; SET LOCAL statement_timeout = ${timeoutMs}`);
    // Off is no way around a policy: a query from which one might hide rows then fails, as that of pg_dump does.
    await client.query(`SET LOCAL row_security = ${options.rowSecurity ? 'on' : 'off'}`);
    // The extended protocol takes one statement, so that none can end the transaction and go on.
    const declare = { text: `DECLARE records NO SCROLL CURSOR FOR ${query}`, queryMode: 'extended' };
    await client.query(declare);
    return fetch(0);
  };
  const { fields } = await begin().catch(failed);
  const typed = fields.map(({ dataTypeID }) => TYPED.has(dataTypeID));
  async function* batches(wanted?: ReadonlySet<number>) {
    for (const [column, field] of fields.entries()) {
      const type = REFUSED.get(field.dataTypeID);
      if (type && (wanted?.has(column) ?? true)) columnTypeError(name, field.name, type);
    }
    for (let line = 1; ; ) {
      const { rows } = await fetch(4 * BATCH_ROWS).catch(failed);
      if (rows.length === 0) return;
      yield rows.map((row) => ({ line: line++, cells: row.map((cell) => cell ?? ''), typed }));
    }
  }
  const header = { line: 1, cells: fields.map((field) => field.name) };
  return { name, header, notices: [], dialect: options.dialect, batches, close };
}

function connectionString(url: URL, password: string | undefined): string {
  const { searchParams } = url;
  const host = searchParams.getAll('host').at(-1) || url.hostname || process.env.PGHOST || 'localhost';
  const isLocal = /^(\/|%2f)|^(localhost|127\.0\.0\.1|\[?::1\]?)$/i.test(host);
  if (!isLocal && !searchParams.get('sslmode')) searchParams.set('sslmode', 'verify-full');
  if (password !== undefined) searchParams.set('password', password);
  return url.href;
}
