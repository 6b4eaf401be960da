import type { Schema } from '../data/schema/schema.js';
import { type Dialect, PLAIN_DIALECT } from './dialects/dialect.js';
import type { SourceRow, TableInfo } from './table/source-row.js';
import { type ReadTable, TableLoader } from './table/table-loader.js';

/** A table that is open, to be read once. Whoever opened it closes it, or hands it to {@link readSource}, which does. */
export interface Source extends TableInfo {
  /** How its texts are written; the plain dialect where left out. */
  readonly dialect?: Dialect | undefined;
  /**
   * The rows after the header, some hundreds or thousands at a time, read as they are asked for. A source that breaks off
   * throws; it never just ends.
   * @param wanted columns, from 0; all by default. Cells of others may be empty, and their types are no fault.
   */
  batches(wanted?: ReadonlySet<number>): AsyncIterable<readonly SourceRow[]>;
  /** Gives back files and connections; may be called at any time between batches, and again. */
  close(): Promise<void>;
}

/** How a source is opened. */
export interface SourceOptions {
  /** How its texts are written; the plain dialect by default. */
  readonly dialect?: Dialect | undefined;
  /** What it will be read by, so that an error can say what to declare. */
  readonly schema?: Schema | undefined;
  /** The sheet of a workbook; may be left out where it has one. */
  readonly sheet?: string | undefined;
  /** The table or view of a database, as `name` or `schema.name` in its exact case; may be left out where a DuckDB file has one. */
  readonly table?: string | undefined;
  /** One `SELECT`, in the place of `table`. */
  readonly query?: string | undefined;
  /** For PostgreSQL; by default `PGPASSWORD` or `~/.pgpass` has it. */
  readonly password?: string | undefined;
  /** For PostgreSQL: take the rows that policies of row-level security show. By default a query under one is refused. */
  readonly rowSecurity?: boolean | undefined;
  /** Longest wait for the header or one batch of a workbook, Parquet or a database; 300 by default. */
  readonly timeoutSeconds?: number | undefined;
  /** Most resident memory, in MiB, of the process that decodes a workbook, Parquet or DuckDB; 1024 by default. */
  readonly memoryMiB?: number | undefined;
}

/** How {@link readSource} reads. */
export interface ReadSourceOptions {
  /** Leave bad rows out and list them, rather than refuse the source at the first; false by default. */
  readonly skipBadRows?: boolean;
}

/** Rows of a batch, where the source has the choice: few enough to be collected young. */
export const BATCH_ROWS = 1024;

/**
 * A bank's records from a source, by the rules of `readCsv` for headers, cells and keys. Closes the source, whatever happens.
 * @throws `SourceError`; `TableError`, whose codes begin with `CSV_` for tables of every kind; `DialectError`
 */
export async function readSource(
  schema: Schema,
  source: Source,
  options: ReadSourceOptions = {},
): Promise<ReadTable> {
  try {
    const table = new TableLoader(
      schema,
      source,
      source.dialect ?? PLAIN_DIALECT,
      options.skipBadRows ?? false,
    );
    for await (const rows of source.batches(table.wanted)) table.add(rows);
    return table.end();
  } finally {
    await source.close();
  }
}

/** Rows that come one by one, in batches; timers and links have a turn between them. */
export async function* inBatches(rows: Iterable<SourceRow>): AsyncGenerator<SourceRow[]> {
  let batch: SourceRow[] = [];
  for (const row of rows) {
    if (batch.push(row) < BATCH_ROWS) continue;
    yield batch;
    batch = [];
    await new Promise(setImmediate);
  }
  if (batch.length > 0) yield batch;
}
