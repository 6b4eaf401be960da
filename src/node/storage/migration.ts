/**
 * Brings a state folder to the version of this release, with no way back. The folder may be a mount point, so it is not
 * renamed. With the locks of the bank's stores held, there are five steps, each durable before the next:
 *
 * 1. The files are copied to `migration-copy`, inside the folder. The copy has no label, so no release runs on it.
 * 2. The folder's label gets the new version and `migratingFrom`. Older software now refuses the folder.
 * 3. The migrations run.
 * 4. The label loses `migratingFrom`.
 * 5. The copy is deleted. Only then does the node start, so no copy ever lacks a signature.
 *
 * After a crash before step 2 the folder is unchanged. Until step 4, its files are first replaced by those of the copy.
 * That loses no signature, because no node runs on a folder with `migratingFrom`.
 */

import { join } from 'node:path';
import { nodeFileSystem } from '../../host/storage/file-system.js';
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
import { makeDirectory, SECRET_FILE, SECRET_FOLDER, writeAtomically } from '../../system/output.js';
import {
  MIGRATIONS,
  readStateLabel,
  type StateLabel,
  withStoresLocked,
  writeStateLabel,
} from './state-version.js';

/**
 * Matches the names that are no part of the state: the label, the copy, locks, the file system's own folder, and the
 * tokens of Temporal's workers, which change before each attempt.
 */
const NOT_STATE = /^(version\.json|migration-copy$|lock$|lock\.|lost\+found$|tokens$)/;
const COPY_BUFFER_BYTES = 2 ** 20;

/**
 * Migrates a state folder, unless it is new or up to date.
 * @param onStart is called with the old version, before anything is changed
 * @throws `LOG_LOCKED` if a node runs on it; the errors of `readStateLabel`, of a migration and of the file system
 */
export async function migrateState(
  directory: string,
  onStart: (from: number) => void,
  migrations = MIGRATIONS,
): Promise<void> {
  const version = migrations.length + 1;
  const copy = join(directory, 'migration-copy');
  const readIfUnfinished = (): StateLabel | null => {
    const label = readStateLabel(directory, version);
    return label && ((label.migratingFrom ?? label.version) < version || existsSync(copy)) ? label : null;
  };
  if (!readIfUnfinished()) return;
  await withStoresLocked(directory, async () => {
    // Another process may have migrated the folder before this one had the locks.
    const found = readIfUnfinished();
    if (!found) return;
    // A process that was killed may have left a label that a power cut would still take back.
    await nodeFileSystem.syncDirectory(directory);
    const { migratingFrom, ...label } = found;
    const from = migratingFrom ?? label.version;
    if (from < version) {
      onStart(from);
      if (migratingFrom) restoreFromCopy(copy, directory);
      else {
        // The copy is made afresh, because the old release may have run since an attempt that ended in step 1.
        rmSync(copy, { recursive: true, force: true });
        copyTree(directory, copy);
      }
      writeStateLabel(directory, { ...label, version, migratingFrom: from });
      for (const migration of migrations.slice(from - 1)) await migration(directory);
      await syncTree(directory);
      writeStateLabel(directory, { ...label, version });
    }
    rmSync(copy, { recursive: true, force: true });
    await nodeFileSystem.syncDirectory(directory);
  });
}

/** Undoes a migration that was interrupted. */
function restoreFromCopy(copy: string, directory: string): void {
  if (!existsSync(copy))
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
    if (isFolder) makeDirectory(join(to, name), SECRET_FOLDER);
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
