import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { endianness, tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { PagedRecords } from '../../data/paged/paged-records.js';
import { RecordSorter } from '../../data/paged/record-sorter.js';
import type { Schema } from '../../data/schema/schema.js';
import { PLAIN_DIALECT } from '../../sources/dialects/dialect.js';
import type { Source } from '../../sources/source.js';
import { type ReadTable, TableLoader } from '../../sources/table/table-loader.js';
import { systemCode } from '../storage/log-error.js';
import { onDisk, PageFile, StorageFault } from './page-file.js';

/** How {@link readDataset} reads. */
export interface ReadDatasetOptions {
  /** Leave bad rows out and list them, rather than refuse the source; false by default. */
  readonly skipBadRows?: boolean;
  /** The file that keeps records and digests from one reading to the next. Without it nothing is kept. */
  readonly state?: string | undefined;
  /** Bytes of records and digests above which they are on disk, beside `state` or in the temporary folder; 64 MiB by default. */
  readonly memoryBytes?: number;
}

/** A table as read by {@link readDataset}. */
export interface ReadDatasetResult extends ReadTable {
  /** Rows that were as in the last reading, and whose records and digests were taken from it. */
  readonly unchanged: number;
}

/** Why a book could not be kept. `reason` is `damaged` or the system's code, such as `ENOSPC`. */
export type DatasetStorageError = {
  readonly code: 'STORAGE_FAILED';
  readonly path: string;
  readonly reason: string;
};

/** What a state file says of itself. */
interface StateMetadata {
  readonly rules: string;
  readonly printKey: string;
  readonly size: number;
}

/** Raised with every change of the pages or of what a cell means. */
const FORMAT = 1;

/**
 * What `readSource` gives, for a book of any size: records and digests are on disk above a bound. With a state file, every row is
 * still fetched and compared by a fingerprint, but only those that have changed are parsed and digested.
 *
 * The state is a cache, and has all records in the clear. It is replaced by one rename, after it is durable. One that is damaged,
 * or of another schema, dialect, header or version, is not used, with a notice. Not guaranteed: anything against somebody who can
 * write to it. A disk that fails later makes the data set throw {@link StorageFault}.
 *
 * @param open opens the source; called again if damage shows half-way
 * @throws as `readSource` does, though a key that comes twice is found only after the last row; {@link DatasetStorageError}
 */
export async function readDataset(
  schema: Schema,
  open: () => Promise<Source>,
  options: ReadDatasetOptions = {},
): Promise<ReadDatasetResult> {
  try {
    return await readOnce(schema, await open(), options, null).catch(async (error) => {
      if (!(error instanceof StorageFault) || error.path !== options.state) throw error;
      return readOnce(schema, await open(), options, `cannot be read (${error.reason})`);
    });
  } catch (cause) {
    if (!(cause instanceof StorageFault)) throw cause;
    const { code, path, reason, message } = cause;
    throw new ConcordatError<DatasetStorageError>({ code, path, reason }, message, { cause });
  }
}

/** @param fault why the state is not to be looked at */
async function readOnce(
  schema: Schema,
  source: Source,
  options: ReadDatasetOptions,
  fault: string | null,
): Promise<ReadDatasetResult> {
  const { state, memoryBytes = 2 ** 26, skipBadRows = false } = options;
  const temporary = () => `${state ?? join(tmpdir(), 'concordat')}.tmp-${randomBytes(6).toString('hex')}`;
  const pages = new PageFile(temporary(), memoryBytes, state !== undefined);
  const scratch = new PageFile(temporary(), memoryBytes);
  let last: ReturnType<typeof PageFile.open> | undefined;
  try {
    if (state !== undefined) prepareStateFolder(state);
    if (state !== undefined && fault === null && fs.existsSync(state)) last = PageFile.open(state);
    const rules = rulesOf(schema, source);
    const about =
      (last?.about as StateMetadata | undefined)?.rules === rules ? (last!.about as StateMetadata) : null;
    const printKey = about?.printKey ?? randomBytes(16).toString('hex');
    const sorter = new RecordSorter(schema, {
      pages,
      scratch,
      fingerprintKey: state === undefined ? null : Buffer.from(printKey, 'hex'),
      previous: about && new PagedRecords(schema, last!.pages, about.size),
    });
    const loader = new TableLoader(schema, source, source.dialect ?? PLAIN_DIALECT, skipBadRows, sorter);
    for await (const rows of source.batches(loader.wanted)) loader.add(rows);
    const table = loader.end();
    last?.pages.close();
    if (state !== undefined) publish(pages, state, { rules, printKey, size: table.dataset.size });
    const why = last && !about ? 'is of another schema, dialect, header or version' : fault;
    const notices =
      why === null
        ? []
        : [`${source.name}: all rows were read anew: what was kept of the last reading ${why}`];
    return { ...table, notices: [...table.notices, ...notices], unchanged: sorter.kept };
  } catch (error) {
    pages.close();
    // What cannot be removed now is by the next reading.
    await fs.promises.unlink(pages.path).catch(() => {});
    throw error;
  } finally {
    scratch.close();
    last?.pages.close();
    await source.close();
  }
}

/** All that decides which record a row is. Conditions only choose rows: another day does not void the state. */
function rulesOf(schema: Schema, { header, dialect = PLAIN_DIALECT }: Source): string {
  const { version } = createRequire(import.meta.url)('concordat/package.json');
  const rules = [
    FORMAT,
    version,
    process.versions.unicode,
    endianness(),
    toHex(schema.digest),
    header.cells,
    { ...dialect, where: [] },
  ];
  return createHash('sha256')
    .update(JSON.stringify(rules, (_, value) => (value instanceof Map ? [...value] : value)))
    .digest('hex');
}

/** Makes the folder, and removes what a reading left that was killed. One that still runs loses the name and keeps its file. */
function prepareStateFolder(state: string): void {
  const folder = dirname(state);
  onDisk(folder, () => {
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const name of fs.readdirSync(folder))
      if (/^(.*)\.tmp-[\da-f]{12}$/.exec(name)?.[1] === basename(state))
        fs.rmSync(join(folder, name), { force: true });
  });
}

/** The folder is not synced: should the rename be lost, the state before it is as right, only older. */
function publish(pages: PageFile, state: string, about: StateMetadata): void {
  pages.finish(about);
  try {
    fs.renameSync(pages.path, state);
  } catch (error) {
    // A later reading has taken the name away, and will leave its own state.
    if (systemCode(error) !== 'ENOENT') throw new StorageFault(pages.path, systemCode(error));
  }
}
