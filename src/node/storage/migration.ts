/**
 * Brings a state folder to the version of this release. The folder may be a mount point, so it is not renamed, and the copy
 * lies inside it. With the locks of the bank's stores held, there are four steps, each durable before the next:
 *
 * 1. The files are copied to `copy-of-version-N`. Its label marks it as a copy, so a node that runs on it has lost its log.
 * 2. The folder's label gets the new version and `migratingFrom`. Older software now refuses the folder.
 * 3. The migrations run.
 * 4. The label loses `migratingFrom`.
 *
 * After a crash before step 2 the folder is unchanged. After a later one, its files are first replaced by those of the copy.
 * That loses no signature, because no node runs on a folder with `migratingFrom`.
 */

import { join } from 'node:path';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { inputError } from '../../system/errors.js';
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
} from '../../system/files.js';
import { makeDirectory, SECRET_FILE, writeAtomically } from '../../system/output.js';
import {
  LABEL_FILE,
  MIGRATIONS,
  readStateLabel,
  type StateLabel,
  storeFolderNames,
  writeStateLabel,
} from './state-version.js';

/**
 * Matches the names that are no part of the state: the label, earlier copies, locks, the file system's own folder, and the
 * tokens of Temporal's workers, which change before each attempt.
 */
const NOT_STATE = /^(version\.json|copy-of-version-|lock$|lock\.|lost\+found$|tokens$)/;
const COPY_BUFFER_BYTES = 2 ** 20;

/**
 * Migrates a state folder, unless it is new or up to date.
 * @param onStart is called with the old version and the path of its copy, before the copy is made
 * @throws `LOG_LOCKED` if a node runs on it; the errors of `readStateLabel`, of a migration and of the file system
 */
export async function migrateState(
  directory: string,
  onStart: (from: number, copy: string) => void,
  migrations = MIGRATIONS,
): Promise<void> {
  const version = migrations.length + 1;
  const readIfOlder = (): StateLabel | null => {
    const label = readStateLabel(directory, version);
    return label && (label.migratingFrom ?? label.version) < version ? label : null;
  };
  if (!readIfOlder()) return;
  const locks: FileLock[] = [];
  try {
    // The first lock excludes another migration, even from a folder that has no store yet.
    for (const name of ['.', ...storeFolderNames(directory)])
      locks.push(await FileLock.acquire(nodeFileSystem, join(directory, name, 'lock')));
    // Another process may have migrated the folder before this one had the locks.
    const found = readIfOlder();
    if (!found) return;
    const { migratingFrom, ...label } = found;
    const from = migratingFrom ?? label.version;
    const copy = join(directory, `copy-of-version-${from}`);
    onStart(from, copy);
    if (migratingFrom) restoreFromCopy(copy, directory);
    else makeCopy(directory, copy, label);
    writeStateLabel(directory, { ...label, version, migratingFrom: from });
    for (const migration of migrations.slice(from - 1)) await migration(directory);
    await syncTree(directory);
    writeStateLabel(directory, { ...label, version });
  } finally {
    for (const lock of locks) await lock.release();
  }
}

/** Makes a fresh copy, because one from before a rollback is out of date. It has no label until it is complete. */
function makeCopy(directory: string, copy: string, label: StateLabel): void {
  rmSync(copy, { recursive: true, force: true });
  copyTree(directory, copy);
  writeStateLabel(copy, { ...label, isCopy: true });
}

/** Undoes a migration that was interrupted. */
function restoreFromCopy(copy: string, directory: string): void {
  if (!existsSync(join(copy, LABEL_FILE)))
    inputError(
      directory,
      `its migration was interrupted, and ${copy} is gone: move it away, and start once with --log lost`,
    );
  // The folders that the copy has stay, because they hold the locks.
  const kept = new Set([...entriesOf(copy)].filter(({ isFolder }) => isFolder).map(({ name }) => name));
  for (const { name, isFolder } of [...entriesOf(directory)])
    if (!isFolder || !kept.has(name)) rmSync(join(directory, name), { recursive: true, force: true });
  copyTree(copy, directory);
}

/** Yields the files and folders of the state by their relative paths, each folder before its contents. */
function* entriesOf(top: string, folder = '.'): Generator<{ name: string; isFolder: boolean }> {
  yield { name: folder, isFolder: true };
  for (const entry of readdirSync(join(top, folder)).filter((each) => !NOT_STATE.test(each))) {
    const name = join(folder, entry);
    if (statSync(join(top, name)).isDirectory()) yield* entriesOf(top, name);
    else yield { name, isFolder: false };
  }
}

/** Copies the state durably. */
function copyTree(from: string, to: string): void {
  for (const { name, isFolder } of entriesOf(from)) {
    if (isFolder) makeDirectory(join(to, name), 0o700);
    else writeAtomically(join(to, name), piecesOf(join(from, name)), { mode: SECRET_FILE });
  }
}

/** Yields the bytes of a file. Each piece is valid until the next is read. */
function* piecesOf(path: string): Generator<Uint8Array> {
  const buffer = new Uint8Array(COPY_BUFFER_BYTES);
  const file = openSync(path, 'r');
  try {
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer))
      yield buffer.subarray(0, length);
  } finally {
    closeSync(file);
  }
}

async function syncTree(directory: string): Promise<void> {
  for (const { name, isFolder } of entriesOf(directory)) {
    const path = join(directory, name);
    if (isFolder) await nodeFileSystem.syncDirectory(path);
    else {
      const file = await nodeFileSystem.open(path, 'existing');
      await file.sync().finally(() => file.close());
    }
  }
}
