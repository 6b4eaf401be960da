/**
 * A disk in memory that tells what is durable from what is only written. It promises no more than POSIX does:
 * a file's content is durable once the file is synced, and its name once its directory is. See Pillai et al.,
 * "All File Systems Are Not Created Equal" (OSDI 2014). Unsynced changes are lost from the end, independently
 * for each file and directory.
 */

import { basename, dirname, resolve, sep } from 'node:path';
import { getOrInsert } from '../data/maps.js';
import type { Random } from '../virtual/random.js';

/** Throws an error as Node.js does for a failed system call. */
export function throwSystemError(systemCode: string, path: string): never {
  throw Object.assign(new Error(`${systemCode}: ${path}`), { code: systemCode, path });
}

/** A regular file. Bytes that `content` has once shown never change, so copies of a disk share them. */
export class DiskFile {
  content: Buffer = Buffer.alloc(0);
  durable: Buffer = this.content;
  /** The buffer that starts with `content`, if this file alone may append to it. */
  #buffer: Buffer | null = null;

  constructor(
    readonly mode: number,
    readonly number: number,
    public modifiedAt: number,
  ) {}

  write(bytes: Uint8Array, position: number): void {
    const length = Math.max(this.content.length, position + bytes.length);
    if (!this.#buffer || position < this.content.length || length > this.#buffer.length) {
      this.#buffer = Buffer.alloc(2 * length);
      this.#buffer.set(this.content);
    }
    this.#buffer.set(bytes, position);
    this.content = this.#buffer.subarray(0, length);
  }

  truncate(length: number): void {
    this.content = this.content.subarray(0, length);
    this.#buffer = null;
  }

  sync(): void {
    this.durable = this.content;
  }

  /** Returns the content after a power failure: the old one, the new one, or a torn append. */
  survivingContent(random: Random): Buffer {
    const { content, durable } = this;
    if (content === durable || random.chance(0.5)) return durable;
    const isAppend = content.subarray(0, durable.length).equals(durable);
    if (!isAppend || random.chance(0.5)) return content;
    return content.subarray(0, durable.length + random.int(content.length - durable.length + 1));
  }
}

export class DiskDirectory {
  /** The durable entries, followed by the entries after each later change. */
  versions: ReadonlyMap<string, DiskEntry>[] = [new Map()];

  constructor(readonly mode: number) {}

  get entries(): ReadonlyMap<string, DiskEntry> {
    return this.versions.at(-1)!;
  }

  /** Changes the entries atomically. */
  change(edit: (entries: Map<string, DiskEntry>) => void): void {
    const entries = new Map(this.entries);
    edit(entries);
    this.versions.push(entries);
  }

  sync(): void {
    this.versions = [this.entries];
  }
}

export type DiskEntry = DiskFile | DiskDirectory;

/**
 * Copies a file or a tree, keeping hard links.
 * @param powerFailure decides which unsynced changes survive. Without it all do, and remain unsynced.
 */
export function copyEntry<T extends DiskEntry>(top: T, powerFailure?: Random): T {
  const copies = new Map<DiskEntry, DiskEntry>();
  const copyOf = (entry: DiskEntry): DiskEntry =>
    getOrInsert(copies, entry, () => (entry instanceof DiskFile ? copyFile(entry) : copyDirectory(entry)));
  const copyFile = (file: DiskFile): DiskFile => {
    const copy = new DiskFile(file.mode, file.number, file.modifiedAt);
    copy.content = powerFailure ? file.survivingContent(powerFailure) : file.content;
    copy.durable = powerFailure ? copy.content : file.durable;
    return copy;
  };
  const copyDirectory = ({ mode, versions }: DiskDirectory): DiskDirectory => {
    const copy = new DiskDirectory(mode);
    const kept = powerFailure ? [powerFailure.pick(versions)] : versions;
    copy.versions = kept.map((entries) => new Map([...entries].map(([name, each]) => [name, copyOf(each)])));
    return copy;
  };
  return copyOf(top) as T;
}

/** Makes a file or a tree durable. */
export function syncEntry(entry: DiskEntry): void {
  entry.sync();
  if (entry instanceof DiskDirectory) for (const each of entry.entries.values()) syncEntry(each);
}

/** Returns the entry at a path, if there is one. */
export function findEntry(root: DiskDirectory, path: string): DiskEntry | undefined {
  let entry: DiskEntry | undefined = root;
  // A path of Windows may have both kinds of separator, so there it is always resolved.
  const isResolved = sep === '/' && path.startsWith(sep) && !path.includes('..');
  for (const name of (isResolved ? path : resolve(path)).split(sep).slice(1)) {
    if (name === '' || name === '.') continue;
    entry = entry instanceof DiskDirectory ? entry.entries.get(name) : undefined;
  }
  return entry;
}

/** Returns the directory at a path, or throws as a system call would. */
export function directoryAt(root: DiskDirectory, path: string): DiskDirectory {
  const entry = findEntry(root, path) ?? throwSystemError('ENOENT', path);
  return entry instanceof DiskDirectory ? entry : throwSystemError('ENOTDIR', path);
}

/** Gives a path to an entry or, without one, removes the path. */
export function setEntry(root: DiskDirectory, path: string, entry: DiskEntry | undefined): void {
  const name = basename(path);
  directoryAt(root, dirname(path)).change((entries) =>
    entry ? entries.set(name, entry) : entries.delete(name),
  );
}
