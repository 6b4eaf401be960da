import { basename, join, posix } from 'node:path';
import { throwInputError, throwUsageError } from '../../system/errors.js';
import {
  closeSync,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readFully,
  realpathSync,
  statSync,
} from '../../system/files.js';
import { pathsIn, reading } from '../../system/input.js';
import { followLinks } from '../../system/output.js';
import { epochFolders } from '../results/folders.js';
import type { ArchiveEntry } from './archive.js';

const CHUNK_BYTES = 1 << 20;
/**
 * The names that are left out wherever they are: OPRF secrets, stores with a write-ahead log, and unfinished
 * files.
 */
const EXCLUDED_NAME = /\.(share|one-time)\.json$|^from-\d+$|\.tmp-[\da-f]{12}$|^lost\+found$/;

/**
 * Returns the result of `read`, or null if nothing is at the path. A link to nowhere is an error: its disk
 * may not be mounted.
 */
function unlessRemoved<T>(path: string, read: () => T): T | null {
  return reading(path, () => {
    try {
      return read();
    } catch (error) {
      if (lstatSync(path, { throwIfNoEntry: false })) throw error;
      return null;
    }
  });
}

function* chunksOf(path: string, descriptor: number, size: number): Generator<Uint8Array> {
  for (let at = 0; at < size; at += CHUNK_BYTES) {
    const chunk = new Uint8Array(Math.min(CHUNK_BYTES, size - at));
    if (!reading(path, () => readFully(descriptor, chunk, at))) {
      throwInputError(path, 'it shrank during the backup. Run the command again');
    }
    yield chunk;
  }
}

/**
 * Reads a running node's files as archive entries, following symbolic links. The node replaces a file only by
 * a rename, or appends to it, so an open descriptor yields a state that a crash could have left too.
 */
export class FileCollector {
  /**
   * The path of each file that has been collected, by its name in the archive. A seal stands for the other
   * files of its epoch, because a node may have very many epochs.
   */
  readonly sources = new Map<string, string>();
  /** The number of files that have been collected. */
  count = 0;
  readonly #excluded: ReadonlySet<string>;

  /**
   * @param excluded the files and folders to leave out, even where a collected folder holds them or links to
   * them
   */
  constructor(excluded: readonly string[]) {
    // A running node may create an excluded file later, so its given path counts too.
    this.#excluded = new Set([...excluded, ...excluded.map(followLinks)]);
  }

  /** Yields a file, or all files below a folder. A path that does not exist yields nothing. */
  *collect(path: string, name: string): Generator<ArchiveEntry> {
    const kind = this.#kindOf(path);
    if (kind === 'file') yield* this.#collectTogether([{ path, name }]);
    if (kind !== 'folder') return;
    // Epochs come first: their observations are written before them, and their seals are copied before they
    // are pruned.
    for (const folder of epochFolders(path)) {
      yield* this.#collectEpoch(folder, posix.join(name, basename(folder)));
    }
    for (const other of pathsIn(path, /^(?!\d{6,15}$)/)) {
      yield* this.collect(other, posix.join(name, basename(other)));
    }
  }

  /** Yields a temporary copy in place of a file. */
  *collectCopy(copy: string, name: string): Generator<ArchiveEntry> {
    yield* this.#collectTogether([{ path: copy, name }]);
  }

  /**
   * Yields all files of an epoch's folder, with those of a late result, or none if the node prunes it first.
   */
  *#collectEpoch(folder: string, name: string): Generator<ArchiveEntry> {
    yield* this.#collectTogether(this.#filesBelow(folder, name));
  }

  #filesBelow(path: string, name: string): { path: string; name: string }[] {
    const kind = this.#kindOf(path);
    if (kind !== 'folder') return kind ? [{ path, name }] : [];
    const names = unlessRemoved(path, () => readdirSync(path)) ?? [];
    return names.flatMap((each) => this.#filesBelow(join(path, each), posix.join(name, each)));
  }

  /** Opens all the files before it yields the first, and yields none if one has been removed. */
  *#collectTogether(files: readonly { path: string; name: string }[]): Generator<ArchiveEntry> {
    const opened: { path: string; name: string; descriptor: number }[] = [];
    try {
      for (const file of files) {
        const descriptor = unlessRemoved(file.path, () => openSync(file.path, 'r'));
        if (descriptor === null) return;
        opened.push({ ...file, descriptor });
      }
      const seal = opened.find(({ name }) => /(^|\/)\d+\/seal\.json$/.test(name));
      const isNewEpoch = seal && this.#record(seal);
      for (const { path, name, descriptor } of opened) {
        const isNew = isNewEpoch ?? this.#record({ path, name });
        if (!isNew) continue;
        const { size } = fstatSync(descriptor);
        this.count++;
        yield { name, size, chunks: chunksOf(path, descriptor, size) };
      }
    } finally {
      for (const { descriptor } of opened) closeSync(descriptor);
    }
  }

  /** Records a file, and returns whether it had not been collected before. */
  #record({ path, name }: { path: string; name: string }): boolean {
    const other = this.sources.get(name);
    if (other && other !== path) {
      throwUsageError(
        `${other} and ${path} would both be restored as ${name}. Rename one, also in node.json`,
      );
    }
    this.sources.set(name, path);
    return !other;
  }

  /** Returns null for a path that is missing or excluded, and for a special file such as a socket. */
  #kindOf(path: string): 'file' | 'folder' | null {
    return unlessRemoved(path, () => {
      const real = realpathSync(path);
      const isExcluded = this.#excluded.has(path) || this.#excluded.has(real);
      if (isExcluded || EXCLUDED_NAME.test(basename(real))) return null;
      const stats = statSync(path);
      if (stats.isDirectory()) return 'folder';
      return stats.isFile() ? 'file' : null;
    });
  }
}
