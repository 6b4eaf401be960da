/**
 * Stores the versions of a list of lines as deltas, so that a list that stays the same takes no further space. A version
 * is named by the epoch in which the list changed. Its file has a header that names the version before it and the
 * removed lines, then the added lines, and then a checksum. As in Mercurial's revlog, a version is written whole once
 * its chain of deltas has become too expensive to read. Files never change, so a plain copy of the folder is valid.
 */

import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { asOutput, inputError } from '../../system/errors.js';
import { existsSync, rmSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import { epochFolder, pathsIn } from './files.js';

/** The most files that are read for one version. */
const MAX_CHAIN = 100;

/** One version of the list. */
export interface LineVersion {
  /** The epoch in which the list last changed. */
  readonly changedIn: number;
  /** The lines, in the order in which they were added. */
  readonly lines: readonly string[];
}

interface ReadVersion extends LineVersion {
  /** The versions whose files were read, starting with a whole one. */
  readonly chain: readonly number[];
  /** The number of lines in those files. */
  readonly linesRead: number;
}

interface Header {
  readonly since: number | null;
  /** The positions of the removed lines in that version. */
  readonly removed: readonly number[];
}

function checksumOf(lines: readonly string[]): string {
  const hash = createHash('sha256');
  for (const line of lines) hash.update(line).update('\n');
  return hash.digest('hex');
}

/** Decodes line by line, because a file can exceed the maximum length of a string. */
function* linesOf(bytes: Uint8Array): Generator<string> {
  const decoder = new TextDecoder();
  for (let start = 0, end = bytes.indexOf(10); end >= 0; start = end + 1, end = bytes.indexOf(10, start))
    yield decoder.decode(bytes.subarray(start, end));
}

/** Compares two lists as multisets. */
function compare(before: readonly string[], after: readonly string[]) {
  const counts = new Map<string, number>();
  for (const line of after) counts.set(line, (counts.get(line) ?? 0) + 1);
  const take = (line: string): boolean => {
    const count = counts.get(line) ?? 0;
    if (count > 0) counts.set(line, count - 1);
    return count > 0;
  };
  const kept: string[] = [];
  const removed: number[] = [];
  for (const [position, line] of before.entries())
    if (take(line)) kept.push(line);
    else removed.push(position);
  return { kept, removed, added: after.filter(take) };
}

/** The versions in one folder. It remembers the one that it read last. */
export class LineHistory {
  #last: ReadVersion | null = null;

  /** @param mode the permissions of new files */
  constructor(
    private readonly folder: string,
    private readonly mode = 0o640,
  ) {}

  /**
   * Returns a version, or null if one of its files is missing.
   * @throws `INPUT_UNREADABLE`
   */
  read(changedIn: number): ReadVersion | null {
    if (this.#last?.changedIn === changedIn) return this.#last;
    const file = this.#file(changedIn);
    if (!existsSync(file)) return null;
    const added = [...linesOf(readInput(file))];
    const checksum = added.pop();
    if (checksum !== checksumOf(added)) inputError(file, 'it is truncated or damaged');
    const { since, removed }: Header = JSON.parse(added.shift()!);
    if (since !== null && since >= changedIn) inputError(file, 'it belongs to a later epoch');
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
   * Durably stores the lines of an epoch, unless they are those of the version `since` in any order. If that version is
   * lost or damaged, the new one is written whole. The call may be repeated until something refers to its result.
   * @throws `OUTPUT_FAILED`
   */
  write(epoch: number, since: number | null, lines: readonly string[]): LineVersion {
    const before = since !== null && since < epoch ? unlessRefused(() => this.read(since)) : null;
    const { kept, removed, added } = compare(before?.lines ?? [], lines);
    if (before && removed.length + added.length === 0) return before;
    const ordered = [...kept, ...added];
    const isDelta =
      before && before.chain.length < MAX_CHAIN && before.linesRead + added.length <= 2 * lines.length;
    const header: Header = isDelta ? { since, removed } : { since: null, removed: [] };
    const body = [JSON.stringify(header), ...(isDelta ? added : ordered)];
    asOutput(this.folder, () => makeDirectory(this.folder, 0o750));
    replaceFile(
      this.#file(epoch),
      [...body, checksumOf(body)].map((line) => `${line}\n`),
      { mode: this.mode },
    );
    return { changedIn: epoch, lines: ordered };
  }

  /**
   * Deletes the files that neither this version nor a later one needs.
   * @throws `OUTPUT_FAILED`
   */
  pruneBefore(changedIn: number): void {
    const before = (epoch: number) =>
      pathsIn(this.folder, /^\d+\.jsonl$/).filter((file) => Number.parseInt(basename(file), 10) < epoch);
    if (before(changedIn).length === 0) return;
    const first = unlessRefused(() => this.read(changedIn))?.chain[0] ?? 0;
    for (const file of before(first)) asOutput(file, () => rmSync(file));
  }

  #file(changedIn: number): string {
    return `${epochFolder(this.folder, changedIn)}.jsonl`;
  }
}
