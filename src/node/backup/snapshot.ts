import { ConcordatError } from '../../errors/error.js';
import { asOutput, throwOutputError } from '../../system/errors.js';
import { rmSync } from '../../system/files.js';
import { temporaryOfProcess } from '../../system/leftovers.js';
import { Subprocess } from '../../system/subprocess.js';
import { builtProgram } from '../../system/thread.js';
import { createSecretFile } from './archive.js';
import type { SnapshotReply, SnapshotRequest } from './snapshot-process.js';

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
   * Copies a file as of its last commit. Returns the path of the copy, which the next call replaces.
   * @throws `INPUT_UNREADABLE` if the file is damaged; `OUTPUT_FAILED`, `SQLITE_PACKAGE_MISSING`
   */
  async take(kind: SnapshotRequest['kind'], source: string): Promise<string> {
    const copy = this.#copy;
    this.#removeCopy();
    // SQLite would create a file that other users can read.
    await createSecretFile(copy, []);

    this.#child ??= new Subprocess(builtProgram('node/backup/snapshot-process.js'));
    const end = await this.#child.request({ kind, source, copy });
    if (end.type !== 'reply') {
      const reason = end.type === 'exited' ? `ended with ${end.status}: ${end.stderr}` : 'did not start';
      return throwOutputError(this.archive, `the process that copies ${source} ${reason}`);
    }
    const { failure } = end.reply;
    if (failure) throw new ConcordatError(failure.detail, failure.message);
    return copy;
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
