/**
 * Stores the versions of a list of lines as deltas, so that a list that stays the same takes no further
 * space. A version is named by the epoch in which the list changed. In SQLite it is a header, which names the
 * version before it and the removed lines, and then the added lines. As in Mercurial's revlog, a version is
 * written whole once its chain of deltas has become too expensive to read.
 */

import { basename, dirname } from 'node:path';
import { countOccurrences, takeOccurrence } from '../../data/maps.js';
import { unlessRefused } from '../../errors/error.js';
import { isDamage } from '../../host/storage/sqlite.js';
import { StateFile, type StateKind } from '../../host/storage/state-file.js';
import { asOutput, throwInputError, throwOutputError } from '../../system/errors.js';
import { existsSync, renameSync } from '../../system/files.js';
import { DATA_FILE, makeDirectory } from '../../system/output.js';

/** Lines are stored in pieces, because all together can exceed the maximum length of a string. */
const LINES_PER_PIECE = 256;
/** The most deltas that are read for one version. */
const MAX_CHAIN = 100;

/** One version of the list. */
export interface LineVersion {
  /** The epoch in which the list last changed. */
  readonly changedIn: number;
  /** The lines, in the order in which they were added. */
  readonly lines: readonly string[];
}

interface ReadVersion extends LineVersion {
  /** The versions that were read, starting with a whole one. */
  readonly chain: readonly number[];
  /** The number of lines in those versions. */
  readonly linesRead: number;
}

interface Header {
  readonly since: number | null;
  /** The positions of the removed lines in that version. */
  readonly removed: readonly number[];
  /** The number of added lines. */
  readonly count: number;
}

function* piecesOf(header: Header, lines: readonly string[]): Generator<Uint8Array> {
  yield Buffer.from(JSON.stringify(header));
  for (let from = 0; from < lines.length; from += LINES_PER_PIECE) {
    yield Buffer.from(lines.slice(from, from + LINES_PER_PIECE).join('\n'));
  }
}

class VersionsFile extends StateFile {
  /**
   * Damage to one version must not cost the others. A hidden row shows as a missing version or a wrong count.
   */
  protected override checksWhole = false;

  /**
   * The callers recover, or add the remedy. Removing the file, as a state file advises, would lose intact
   * versions.
   */
  override throwDamaged(cause?: unknown): never {
    return throwInputError(this.path, 'it is truncated or damaged', {}, { cause });
  }
}

/**
 * Returns a version's header and added lines, or null if it is missing.
 * @throws `INPUT_UNREADABLE`
 */
function readDelta(file: StateFile, changedIn: number): (Header & { readonly added: string[] }) | null {
  const [text, ...pieces] = Array.from(file.pieces(`${changedIn}`), (piece) =>
    new TextDecoder().decode(piece),
  );
  if (!text) return null;
  const header: Header = JSON.parse(text);
  const added = pieces.flatMap((piece) => piece.split('\n'));
  if (added.length !== header.count || (header.since !== null && header.since >= changedIn)) {
    file.throwDamaged();
  }
  return { ...header, added };
}

/**
 * Returns the versions that can be read from a copy of a store's file, with all the deltas that they need.
 * @throws `INPUT_UNREADABLE` if not even their names can be read
 */
export function intactVersions(path: string): number[] {
  const file = new VersionsFile(dirname(path), DATA_FILE, 'versions', basename(path));
  const intact = new Set<number>();
  try {
    const versions = file.names().filter((name) => /^\d+$/.test(name));
    for (const version of versions.map(Number).sort((a, b) => a - b)) {
      const delta = unlessRefused(() => readDelta(file, version));
      if (delta && (delta.since === null || intact.has(delta.since))) intact.add(version);
    }
  } finally {
    file.close();
  }
  return [...intact];
}

/** Deletes versions in one transaction. Returns false, and deletes none, if SQLite finds damage. */
function tryDelete(file: StateFile, names: readonly string[]): boolean {
  try {
    file.transaction(() => {
      for (const name of names) file.setPieces(name, []);
    });
    return true;
  } catch (error) {
    if (isDamage((error as Error).cause)) return false;
    throw error;
  }
}

/** Renames a file with its write-ahead log, which may have its last commits. */
function setAside(path: string, aside: string): void {
  for (const suffix of ['', '-wal', '-shm']) {
    if (existsSync(path + suffix)) renameSync(path + suffix, aside + suffix);
  }
}

/** Compares two lists as multisets. */
function compare(before: readonly string[], after: readonly string[]) {
  const counts = countOccurrences(after);
  const kept: string[] = [];
  const removed: number[] = [];
  for (const [position, line] of before.entries()) {
    if (takeOccurrence(counts, line)) kept.push(line);
    else removed.push(position);
  }
  return { kept, removed, added: after.filter((line) => takeOccurrence(counts, line)) };
}

/** The versions in one folder. It remembers the one that it read last. */
export class LineStore {
  readonly #file: StateFile;
  #last: ReadVersion | null = null;

  /**
   * @param mode the permissions of new files
   * @param kind `state` suits a copy that is written once and handed over, because it needs no further files
   */
  constructor(
    private readonly folder: string,
    mode = DATA_FILE,
    kind: StateKind = 'versions',
  ) {
    this.#file = new VersionsFile(folder, mode, kind);
  }

  get path(): string {
    return this.#file.path;
  }

  /**
   * Returns whether a version is stored, without reading its lines. The file stays open until `close`.
   * @throws `INPUT_UNREADABLE`
   */
  has(changedIn: number): boolean {
    const [header] = this.#file.pieces(`${changedIn}`);
    return header !== undefined;
  }

  /**
   * Returns a version, or null if one of its deltas is missing. The file stays open until `close`.
   * @throws `INPUT_UNREADABLE`
   */
  read(changedIn: number): ReadVersion | null {
    if (this.#last?.changedIn === changedIn) return this.#last;
    const delta = readDelta(this.#file, changedIn);
    if (!delta) return null;
    const { since, removed, added } = delta;
    const before = since === null ? { lines: [], chain: [], linesRead: 0 } : this.read(since);
    if (!before) return null;
    const gone = new Set(removed);
    this.#last = {
      changedIn,
      lines: [...before.lines.filter((_, position) => !gone.has(position)), ...added],
      chain: [...before.chain, changedIn],
      linesRead: before.linesRead + added.length,
    };
    return this.#last;
  }

  /**
   * Durably stores the lines of an epoch, unless they are those of the version `since` in any order. If that
   * version is lost or damaged, the new one is written whole. The call may be repeated until something refers
   * to its result.
   * @throws `OUTPUT_FAILED`
   */
  write(epoch: number, since: number | null, lines: readonly string[]): LineVersion {
    const before = since !== null && since < epoch ? unlessRefused(() => this.read(since)) : null;
    const { kept, removed, added } = compare(before?.lines ?? [], lines);
    if (before && removed.length + added.length === 0) {
      this.close();
      return before;
    }
    const ordered = [...kept, ...added];
    const isDelta =
      before && before.chain.length < MAX_CHAIN && before.linesRead + added.length <= 2 * lines.length;
    if (isDelta) this.#store(epoch, { since, removed, count: added.length }, added);
    else this.#store(epoch, { since: null, removed: [], count: ordered.length }, ordered);
    return { changedIn: epoch, lines: ordered };
  }

  /**
   * Deletes the deltas that neither this version nor a later one needs. SQLite cannot delete one whose pages
   * are damaged. That one stays, because setting the file aside would lose the intact versions too.
   * @param prunedBefore the result of the last call, which spares this one a listing of all versions
   * @returns the oldest version that may still be needed
   * @throws `OUTPUT_FAILED`
   */
  pruneBefore(changedIn: number, prunedBefore?: number): number | undefined {
    if (prunedBefore === changedIn) return prunedBefore;
    return this.#withFile((file) => {
      const first = unlessRefused(() => this.read(changedIn))?.chain[0];
      if (first === undefined) return prunedBefore;

      const unneeded =
        prunedBefore === undefined
          ? (unlessRefused(() => file.names()) ?? []).filter((name) => Number(name) < first)
          : Array.from({ length: first - prunedBefore }, (_, i) => `${prunedBefore + i}`);
      if (unneeded.length === 0 || tryDelete(file, unneeded)) return first;
      for (const name of unneeded) tryDelete(file, [name]);
      return first;
    });
  }

  /** Closes the file until its next use. */
  close(): void {
    this.#file.close();
  }

  /**
   * Stores one version. A file that SQLite finds damaged is set aside, so that later results can be written.
   */
  #store(epoch: number, header: Header, lines: readonly string[]): void {
    asOutput(this.folder, () => makeDirectory(this.folder));
    this.#withFile((file) => {
      try {
        file.setPieces(`${epoch}`, piecesOf(header, lines));
      } catch (error) {
        if (!isDamage((error as Error).cause)) throw error;
        this.#last = null;
        file.close();
        asOutput(file.path, () => setAside(file.path, `${file.path}.damaged-${epoch}`));
        // A delta has lost its chain with the file. The next attempt writes the version whole.
        if (header.since !== null) {
          throwOutputError(file.path, 'it was damaged, so the node moves it and makes another', {
            cause: error,
          });
        }
        file.setPieces(`${epoch}`, piecesOf(header, lines));
      }
    });
  }

  #withFile<T>(use: (file: StateFile) => T): T {
    try {
      return use(this.#file);
    } finally {
      this.close();
    }
  }
}
