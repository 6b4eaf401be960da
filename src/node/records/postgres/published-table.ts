/**
 * The table that a PostgreSQL feed follows. Logical replication omits rows and values without any error in
 * many setups, so the table and its publication are checked against the catalog before the feed starts, and
 * while it runs.
 */

import type { Client, FieldDef } from 'pg';
import type { UnreadableRecord } from '../../../data/records/unreadable-record.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Value } from '../../../data/schema/value.js';
import type { Dialect } from '../../../sources/dialects/dialect.js';
import { isUrl, locate } from '../../../sources/locate.js';
import { expectSupportedOptions } from '../../../sources/options.js';
import { columnTypes } from '../../../sources/readers/postgres/connection.js';
import type { SourceOptions } from '../../../sources/source.js';
import { throwSourceError } from '../../../sources/source-error.js';
import { selectAll } from '../../../sources/sql-names.js';
import { TableLoader } from '../../../sources/table/table-loader.js';
import { type ExportSettings, locateExport } from '../data-source.js';
import { type Catalog, readCatalog } from './catalog.js';
import { setupProblem } from './setup.js';
import { expectNoStandbyRole } from './standby-status.js';

/** The table that `node.json` names, with the rules for reading it. */
export interface FeedTarget {
  /** The value of `data.source`, for messages. */
  readonly name: string;
  readonly address: string;
  readonly publication: string;
  /** The parts of the table's qualified name. */
  readonly table: readonly string[];
  /** The dialect includes the conditions of `data.where` and `data.asOf`. */
  readonly options: SourceOptions & { readonly dialect: Dialect };
}

/**
 * Finds the table of a node that has `data.publication`.
 * @throws `SOURCE_INVALID`, or the errors of `locateExport`
 */
export function locateTarget(settings: ExportSettings, schema: Schema): FeedTarget {
  const { source: name, publication } = settings.data!;
  const { file, dialect } = locateExport(settings, schema, 0).table;
  const { from: address, options } = locate(file);
  if (!isUrl(address) || options.table === undefined || name.includes('{epoch}')) {
    throwSourceError(
      'SOURCE_INVALID',
      name,
      '"publication" needs one PostgreSQL table, not a file or a query',
    );
  }
  if (typeof settings.data!.asOf === 'number') {
    throwSourceError(
      'SOURCE_INVALID',
      name,
      'a feed cannot follow an "asOf" that moves. Remove "publication"',
    );
  }
  expectSupportedOptions(name, { ...options, dialect }, 'table', 'password', 'timeoutSeconds');
  const table = options.table.split('.');
  return { name, address, publication: publication!, table, options: { ...options, dialect } };
}

const SERVER = `
  SELECT current_setting('server_version_num')::int >= 150000 AS recent,
    current_setting('wal_level') = 'logical' AS logical, pg_is_in_recovery() AS standby`;

/** A table whose changes logical replication reports in full. */
export interface PublishedTable {
  readonly oid: number;
  /** The OIDs of the table and its partitions. */
  readonly parts: ReadonlySet<number>;
  /** The text of {@link readCatalog} for which that holds. */
  readonly catalog: string;
  readonly columns: readonly FieldDef[];
  /** The indexes of the columns on which a row's record depends. */
  readonly wanted: ReadonlySet<number>;
  /**
   * Parses a row as a whole read does. Returns null if the row has no record.
   * @throws `VALUE_INVALID`, `CSV_FILTER_INVALID`
   */
  parse(cells: string[]): Value[] | null;
  /** Returns the key and the faults of a row that `parse` refuses, if a placeholder may stand for it. */
  parseUnreadable(cells: string[]): UnreadableRecord | null;
}

/**
 * Checks that the server, the table and the publication make a complete feed.
 * @throws `SOURCE_INVALID` with the remedy; the errors of a header that does not fit the schema; those of
 * `pg`
 */
export async function inspectTable(
  client: Client,
  target: FeedTarget,
  schema: Schema,
): Promise<PublishedTable> {
  const { name, options } = target;
  const refuse = (reason: string | null): void => {
    if (reason !== null) throwSourceError('SOURCE_INVALID', name, reason);
  };
  const [server] = (await client.query(SERVER)).rows;
  if (server.recent !== 'true') refuse('a feed needs PostgreSQL 15 or later');
  if (server.logical !== 'true') refuse('a feed needs the server setting wal_level = logical');
  if (server.standby === 'true') refuse('a feed needs the primary server, to which it writes watermarks');
  await expectNoStandbyRole(client, name);
  const text = await readCatalog(client, target);
  const catalog: Catalog = JSON.parse(text);
  refuse(tableProblem(catalog));
  const { fields: columns } = await client.query(`${selectAll(target.table)} LIMIT 0`);
  const header = { line: 1, cells: columns.map((column) => column.name) };
  const loader = new TableLoader(schema, { name, header, notices: [] }, options.dialect, false);
  const { wanted } = loader;
  const types = columnTypes(name, columns, options, wanted);
  for (const column of wanted) refuse(columnProblem(catalog, header.cells[column]!));
  refuse(dependenceProblem(catalog, schema, loader, options.dialect));
  // This comes last, so that nobody is told to alter a table that would be refused afterwards.
  refuse(setupProblem(catalog));
  const parse = (cells: string[]) => loader.peek({ line: 1, cells, ...types });
  const parseUnreadable = (cells: string[]): UnreadableRecord | null => {
    const row = loader.peekUnreadable({ line: 1, cells, ...types });
    return row && { ...row, line: null };
  };
  const parts = new Set(catalog.parts.map(({ oid }) => oid));
  return { oid: catalog.oid, parts, catalog: text, columns, wanted, parse, parseUnreadable };
}

function tableProblem({ kind, hasRowSecurity, hasHeirs, isSubscribed, parts }: Catalog): string | null {
  if (kind !== 'r' && kind !== 'p') return 'a feed needs a table, not a view';
  if (hasRowSecurity) {
    return [
      'row-level security applies to this user, and a feed would bypass it.',
      'Remove "publication" to read the table whole, or connect as a user who may see all rows',
    ].join(' ');
  }
  if (hasHeirs) {
    return 'other tables inherit from this one, and a feed would miss their rows. Remove "publication" to read the table whole';
  }
  // A replica cannot tell up to which time it has its publisher's changes, even while its subscription runs.
  if (isSubscribed) {
    return 'the table is a logical replica, on which a watermark would not show missing changes: follow the publisher';
  }
  const unlogged = parts.find(({ isLogged }) => !isLogged);
  return unlogged ? `${unlogged.name} is unlogged or foreign, so it has no feed. Remove "publication"` : null;
}

function columnProblem({ columns, replicatesGenerated }: Catalog, name: string): string | null {
  if (replicatesGenerated || !columns.some((column) => column.name === name && column.generated)) return null;
  return [
    `the column ${JSON.stringify(name)} is generated, which a feed supports only from PostgreSQL 18 on.`,
    'Upgrade the server, or remove "publication" to read the table whole',
  ].join(' ');
}

/** Returns why a row's record may depend on other rows, which a feed does not see. */
function dependenceProblem(
  { uniqueKeys }: Catalog,
  schema: Schema,
  { mapping }: TableLoader,
  dialect: Dialect,
): string | null {
  if (mapping.numbered >= 0) return 'a feed cannot number equal rows: the "occurrence" field needs a column';
  if (dialect.minus === null && Object.keys(dialect.debits).length > 0) {
    return 'a feed cannot infer the meaning of a minus from other rows: declare "minus" in the dialect';
  }
  // With conditions, the key need only be unique among the selected rows. The whole reads check that.
  if (dialect.where.length > 0) return null;
  const key = schema.keyIndexes.flatMap((field) => mapping.names[mapping.columnOf[field]!] ?? []);
  if (uniqueKeys?.some((index) => index.every((column) => column !== null && key.includes(column)))) {
    return null;
  }
  return `a feed needs a primary key or a unique index on (${key.join(', ')})`;
}
