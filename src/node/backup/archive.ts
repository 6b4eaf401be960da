/**
 * The format of a backup: a gzipped tar archive of regular files, whose last entry `backup.json` describes
 * it. Files are streamed, so none has to fit into memory. The checksum of gzip detects damage, but not
 * tampering.
 */

import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ReadableStream } from 'node:stream/web';
import { createGunzip, createGzip } from 'node:zlib';
import { createTarDecoder, createTarPacker } from 'modern-tar';
import * as v from 'valibot';
import { integerIn } from '../../consortium/manifest/document-shapes.js';
import { isConcordatError } from '../../errors/error.js';
import { systemReason, throwInputError, throwOutputError } from '../../system/errors.js';
import { asyncFiles, createReadStream } from '../../system/files.js';
import { parseJsonAs } from '../../system/json-file.js';
import { SECRET_FILE } from '../../system/output.js';

/** The name of the entry that holds the {@link BackupSummary}. */
export const SUMMARY_FILE = 'backup.json';

/** The limit of that entry, which is the only one that is held in memory. */
const MAX_SUMMARY_BYTES = 1 << 24;
const OTHER_BACKUP = 'The archive is damaged or was altered, so use another backup';

const PATH_SEPARATORS = process.platform === 'win32' ? /[/\\:]/ : '/';

/** Returns whether a relative path stays within the folder against which it is resolved. */
export const staysInside = (name: string): boolean =>
  name.split(PATH_SEPARATORS).every((part) => part !== '' && part !== '..');

const innerPath = v.pipe(v.string(), v.check(staysInside));
const nodeShape = v.object({
  config: innerPath,
  /** The state folder. */
  directory: innerPath,
  /** The folder of successor manifests, which a node needs even if it is empty. */
  successors: innerPath,
  /** The id of the manifest in force, in hex. */
  consortiumId: v.string(),
  /** The last epoch whose seal is in the archive. */
  lastEpoch: v.nullable(integerIn(0)),
});
const summaryShape = v.object({
  version: v.literal(3),
  bank: v.string(),
  /** The number of other entries. */
  files: integerIn(1),
  /** The bank's node, or one node for each partition. */
  nodes: v.pipe(v.array(nodeShape), v.nonEmpty()),
});

/** The description of a backup. Paths are relative to the top of the archive. */
export type BackupSummary = v.InferOutput<typeof summaryShape>;

/** A file to archive. The chunks have `size` bytes in all. */
export interface ArchiveEntry {
  readonly name: string;
  readonly size: number;
  readonly chunks: Iterable<Uint8Array>;
}

/** Returns the entry of a text file. */
export function textEntry(name: string, content: string): ArchiveEntry {
  const bytes = Buffer.from(content);
  return { name, size: bytes.length, chunks: [bytes] };
}

/**
 * Creates and syncs a file, which by default only its owner can read. It needs no hard link, and neither
 * overwrites a file nor follows a link at `path`.
 * @throws `OUTPUT_FAILED`, and the errors of `chunks`
 */
export async function createFile(
  path: string,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  mode = SECRET_FILE,
): Promise<void> {
  const fail = (cause: unknown): never => throwOutputError(path, systemReason(cause), { cause });
  const file = await asyncFiles().open(path, 'wx', mode).catch(fail);
  try {
    for await (const chunk of chunks) await file.writeFile(chunk).catch(fail);
    await file.sync().catch(fail);
  } finally {
    await file.close();
  }
}

/** Yields the bytes of an archive. Each entry is read completely before the next is requested. */
export async function* packArchive(entries: AsyncIterable<ArchiveEntry>): AsyncGenerator<Uint8Array> {
  const { readable, controller } = createTarPacker();
  const addEntries = async (): Promise<void> => {
    for await (const { name, size, chunks } of entries) {
      const writer = controller.add({ name, size, mode: SECRET_FILE }).getWriter();
      for (const chunk of chunks) await writer.write(chunk);
      await writer.close();
    }
    controller.finalize();
  };
  addEntries().catch((error) => controller.error(error));
  // A pipeline passes its error to the reader of its last stream, so the callback has nothing to do.
  yield* pipeline(readable, createGzip(), () => {});
}

/**
 * Reads and checks a whole archive, and returns its summary.
 * @param onFile consumes each other file, before the rest of the archive has been checked
 * @throws `INPUT_UNREADABLE`, `VERSION_UNSUPPORTED`, and the `ConcordatError`s of `onFile`
 */
export async function readArchive(
  archive: string,
  onFile: (name: string, chunks: AsyncIterable<Uint8Array>, size: number) => Promise<void>,
): Promise<BackupSummary> {
  const names = new Set<string>();
  let summary: BackupSummary | undefined;
  const bytes = pipeline(createReadStream(archive), createGunzip(), () => {});
  const entries = ReadableStream.from<Uint8Array>(bytes).pipeThrough(createTarDecoder({ strict: true }));
  try {
    for await (const { header, body } of entries) {
      const { name, type } = header;
      if (type !== 'file' || !staysInside(name)) {
        throwInputError(
          archive,
          `its entry ${name} is not a regular file inside the folder. ${OTHER_BACKUP}`,
        );
      }
      if (names.has(name)) throwInputError(archive, `it has ${name} twice. ${OTHER_BACKUP}`);
      names.add(name);
      if (name === SUMMARY_FILE && header.size > MAX_SUMMARY_BYTES) {
        throwInputError(
          archive,
          `its ${SUMMARY_FILE} has more than ${MAX_SUMMARY_BYTES} bytes. ${OTHER_BACKUP}`,
        );
      }
      if (name === SUMMARY_FILE) summary = parseJsonAs(summaryShape, await text(body), archive);
      else await onFile(name, body, header.size);
    }
  } catch (cause) {
    if (isConcordatError(cause)) throw cause;
    const { syscall, message } = cause as NodeJS.ErrnoException;
    const reason = syscall
      ? systemReason(cause)
      : `it is damaged, or not a gzipped tar archive (${message}). Use another backup`;
    throwInputError(archive, reason, {}, { cause });
  } finally {
    bytes.destroy();
  }
  names.delete(SUMMARY_FILE);
  if (!summary) {
    throwInputError(
      archive,
      [
        `it has no ${SUMMARY_FILE}, so Concordat did not write it.`,
        'If it is a copy of a node’s folder, unpack it with tar.',
        'Then declare the write-ahead log lost at the first start: see “Restore a snapshot or a copy” in docs/guides/backup.md',
      ].join(' '),
    );
  }
  if (names.size !== summary.files) {
    throwInputError(
      archive,
      `it has ${names.size} files, but was written with ${summary.files}. ${OTHER_BACKUP}`,
    );
  }
  return summary;
}
