import { ConcordatError } from '../../errors/error.js';
import { asOutput, throwOutputError } from '../../system/errors.js';
import { rmSync } from '../../system/files.js';
import { temporaryOfProcess } from '../../system/leftovers.js';
import { Subprocess } from '../../system/subprocess.js';
import { builtProgram } from '../../system/thread.js';
import { createFile, readArchive } from './archive.js';
import type { StoreContents } from './lost-contents.js';
import type { SnapshotReply, SnapshotRequest } from './snapshot-process.js';
import type { Store } from './stores.js';

/**
 * Makes consistent copies of the SQLite files that a node may be writing, one at a time. A child process does
 * the work, because SQLite would hold up a bank that runs in this process for as long as a copy takes.
 */
export class Snapshots {
  readonly #copy: string;
  #child: Subprocess<SnapshotRequest, SnapshotReply> | null = null;

  /** @param archive the file beside which the copies are made */
  constructor(private readonly archive: string) {
    this.#copy = temporaryOfProcess(archive);
  }

  /**
   * Copies a file as of its last commit. Returns the copy, which the next call replaces.
   * @throws `INPUT_UNREADABLE` if the file is damaged; `OUTPUT_FAILED`, `SQLITE_PACKAGE_MISSING`
   */
  async take(kind: Store['kind'], source: string): Promise<{ path: string; contents: StoreContents }> {
    this.#removeCopy();
    // SQLite would create a file that other users can read.
    await createFile(this.#copy, []);
    return { path: this.#copy, contents: await this.#request(kind, source) };
  }

  /**
   * Returns the contents of a store in an archive, which is unpacked in place of the last copy.
   * @throws as {@link take}
   */
  async contentsIn(archive: string, kind: Store['kind'], name: string): Promise<StoreContents> {
    this.#removeCopy();
    await readArchive(archive, async (each, chunks) => {
      if (each === name) await createFile(this.#copy, chunks);
      else for await (const _ of chunks);
    });
    return this.#request(kind, null);
  }

  async #request(kind: Store['kind'], source: string | null): Promise<StoreContents> {
    this.#child ??= new Subprocess(builtProgram('node/backup/snapshot-process.js'));
    const end = await this.#child.request({ kind, source, copy: this.#copy });
    if (end.type !== 'reply') {
      const reason = end.type === 'exited' ? `ended with ${end.status}: ${end.stderr}` : 'did not start';
      return throwOutputError(this.archive, `the process that reads ${source ?? 'its stores'} ${reason}`);
    }
    const { reply } = end;
    if ('failure' in reply) throw new ConcordatError(reply.failure.detail, reply.failure.message);
    return new Set(reply.contents);
  }

  /** Ends the child process, and deletes the last copy. */
  async close(): Promise<void> {
    await this.#child?.close();
    this.#removeCopy();
  }

  #removeCopy(): void {
    for (const path of [this.#copy, `${this.#copy}-journal`]) {
      asOutput(path, () => rmSync(path, { force: true }));
    }
  }
}
