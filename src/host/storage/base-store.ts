/**
 * A bank's bases on disk, in one SQLite file. SQLite's write-ahead log makes each base one atomic, durable
 * transaction, and lets other processes read while the node writes. The file is not mapped into memory.
 *
 * The bases are a cache of what the other banks hold too. Any process that finds damage marks the store, and
 * the next one to open it for writing starts an empty one.
 */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode, u32 } from '../../crypto/encoding/encoding.js';
import type { BaseStore } from '../../data/base/base.js';
import { PagedBaseStore, rootNamed } from '../../data/base/base-store.js';
import type { PageStore } from '../../data/base/page-store.js';
import type { WireRecordFormat } from '../../data/oprf/wire-record.js';
import { isConcordatError } from '../../errors/error.js';
import { systemCode } from '../../system/errors.js';
import { existsSync, renameSync, rmSync, statSync, writeFileSync } from '../../system/files.js';
import { throwLogError } from './log-error.js';
import { loadSqlite } from './sqlite.js';
import { keyInSpace, SqliteFile, TEMPORARY, wholeSpace } from './sqlite-file.js';

/**
 * A store of bases in an open file, as {@link openBaseStore} returns it. Pass it to a `Bank` as `bases`.
 *
 * @category Running a bank
 * @experimental
 */
export interface StoredBases extends BaseStore {
  /** Closes the file, after which its bases cannot be read. Closing twice does nothing. */
  close(): void;
}

const damageMarkOf = (path: string): string => `${path}-damaged`;

/**
 * Returns whether some process has found a file of bases to be damaged since it was last opened for writing.
 */
export const isMarkedDamaged = (path: string): boolean =>
  path !== TEMPORARY && existsSync(damageMarkOf(path));

/**
 * Marks a store as damaged, and throws. The error is no `ConcordatError`, which a bank would blame on a peer.
 */
function throwDamaged(path: string, cause?: unknown): never {
  try {
    if (path !== TEMPORARY) writeFileSync(damageMarkOf(path), '', { mode: 0o600 });
  } catch {
    // A reader may not be allowed to write there. The error still says what is wrong.
  }
  throw new Error(`The store of bases ${path} is damaged.`, { cause });
}

/** Returns the name under which a damaged store is kept. Each gets the lowest free number, from 1. */
export const setAsidePath = (path: string, number: number): string => `${path}.damaged-${number}`;

/**
 * Renames a damaged store to `NAME.damaged-N`. The mark goes last, so that the next start finishes after a
 * crash.
 */
function setAside(path: string): void {
  let number = 1;
  while (existsSync(setAsidePath(path, number))) number++;
  for (const suffix of ['-wal', '-shm', '']) {
    if (existsSync(path + suffix)) renameSync(path + suffix, setAsidePath(path, number) + suffix);
  }
  rmSync(damageMarkOf(path));
}

function pagesIn(file: SqliteFile): PageStore {
  return {
    get: (space, key) => file.get(keyInSpace(space, key)),
    put: (space, key, bytes) => file.set(keyInSpace(space, key), bytes),
    delete: (space, key) => file.set(keyInSpace(space, key), null),
    keys: (space) => file.keys(...wholeSpace(space)).map((key) => Number(BigInt.asUintN(32, key))),
    clear: (space) => file.deleteRange(...wholeSpace(space)),
    lookUp(name) {
      const number = file.get(toHex(name));
      return number && decode(u32, number);
    },
    setName: (name, number) => file.set(toHex(name), number === null ? null : encode(u32, number)),
    transaction: (write) => file.transaction(write),
    throwDamaged: () => throwDamaged(file.path),
  };
}

/**
 * Checks that SQLite is there and that the file holds bases of this format. A file that is missing, empty or
 * damaged passes, because the node replaces it.
 * @throws as {@link openBaseStore} does
 */
export function expectBaseStore(path: string, format: WireRecordFormat): void {
  loadSqlite();
  if (!existsSync(path) || statSync(path).size === 0) return;
  try {
    openFile(path, format, true).close();
  } catch (error) {
    if (!isMarkedDamaged(path)) throw error;
  }
}

/** Returns the roots of the bases in a file, in hex. */
export function rootsIn(file: SqliteFile): string[] {
  const names = file.keys<string>('0', 'g').filter((key) => key !== 'format');
  return names.flatMap((name) => rootNamed(fromHex(name)) ?? []).map(toHex);
}

/** Deletes a file of bases that no process writes, with the files beside it. */
export function removeBaseStore(path: string): void {
  for (const suffix of ['', '-wal', '-shm', '-damaged']) rmSync(path + suffix, { force: true });
}

/**
 * Opens a file of bases, the sealed tables on which epochs build, for a program that hosts a `Bank` itself.
 * The file is created unless `readOnly` is set.
 *
 * Its folder must exist. One process may write, and
 * any number may read. SQLite keeps two more files beside it, whose names end in `-wal` and `-shm`. The
 * caches take about 40 MB at most.
 *
 * Opening for writing checks the whole file, and every page is checked again when it is read. A read that
 * finds damage throws, and marks the file. Opening it for writing again then renames it to `NAME.damaged-N`
 * and starts an empty store, into which a new `Bank` fetches its base. A file that is too damaged to be
 * opened for writing is replaced in the same way.
 *
 * @throws `LOG_FOREIGN`, `LOG_FAILED` or `SQLITE_PACKAGE_MISSING`. Later failures of the disk are
 * plain errors, whose cause is SQLite's own.
 * @category Running a bank
 * @experimental
 */
export function openBaseStore(
  path: string,
  manifest: Manifest,
  options?: { readonly readOnly?: boolean },
): StoredBases;
/** @internal Opens a file of bases for a caller that has only the format of its records. */
export function openBaseStore(
  path: string,
  format: WireRecordFormat,
  options?: { readonly readOnly?: boolean },
): StoredBases;
export function openBaseStore(
  path: string,
  format: WireRecordFormat,
  { readOnly = false }: { readonly readOnly?: boolean } = {},
): StoredBases {
  try {
    return openFile(path, format, readOnly);
  } catch (error) {
    if (readOnly || !isMarkedDamaged(path)) throw error;
    return openFile(path, format, readOnly);
  }
}

/**
 * Opens a file of bases, and marks it if it turns out to be damaged. A writer first sets a marked file aside.
 */
function openFile(path: string, format: WireRecordFormat, readOnly: boolean): StoredBases {
  const what = 'not a store of tables of this version, with this schema and profile';
  const onForeign = () => throwLogError({ code: 'LOG_FOREIGN', path, what }, `the file is ${what}`);
  let file: SqliteFile | undefined;
  try {
    if (!readOnly && isMarkedDamaged(path)) setAside(path);
    file = new SqliteFile(path, 'bases', {
      readOnly,
      onDamage: (cause) => throwDamaged(path, cause),
      onForeign,
      onFailure(_, reason, options) {
        throw new Error(`${path}: ${reason}`, options);
      },
    });
    const expected = Uint8Array.of(format.oprf ? 1 : 0, ...format.schema.digest);
    const stored = file.get('format');
    if (stored && !equalBytes(stored, expected)) onForeign();
    if (!stored && !readOnly) file.set('format', expected);
    return Object.assign(new PagedBaseStore(format, pagesIn(file)), { close: file.close.bind(file) });
  } catch (error) {
    file?.close();
    if (isConcordatError(error) && error.code !== 'OUTPUT_FAILED') throw error;
    const cause = ((error as Error).cause ?? error) as Error;
    const detail = { code: 'LOG_FAILED', path, operation: 'open', cause: systemCode(cause) } as const;
    return throwLogError(detail, `open failed (${cause.message})`, cause);
  }
}
