/**
 * Keeps a copy of each CSV export and its records between runs of a command, so that the next run can compare
 * exports as a node does. A state file has the export, the pages of its records, an index in JSON, the index's length,
 * and a SHA-256 checksum of all this and of the rules by which the export was read.
 */

import { createHash, type Hash, hash } from 'node:crypto';
import { endianness } from 'node:os';
import { join } from 'node:path';
import { compareBytes, toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { RecordChange } from '../../data/base/claims.js';
import { PagedRecords, PageWriter, wordsOf } from '../../data/paged/paged-records.js';
import { Dataset } from '../../data/records/dataset.js';
import { searchKey } from '../../data/records/key-order.js';
import { keyDigestAt } from '../../data/records/merge.js';
import { DIGEST } from '../../data/records/record-store.js';
import { recordDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import { systemCode } from '../../system/errors.js';
import { lstatSync } from '../../system/files.js';
import { makeDirectory, SECRET_FILE, SECRET_FOLDER, writeAtomically } from '../../system/output.js';
import { SOFTWARE_VERSION } from '../../system/software.js';
import type { TableFile } from '../bank-tables.js';
import { StorageFault, scratchPages } from '../datasets/page-file.js';
import type { DatasetStorageError } from '../datasets/read-dataset.js';
import { csvPathOf } from '../open.js';
import { SourceFile } from '../source-file.js';
import type { NoticeFacts, ReadTable } from '../table/table-loader.js';
import { changedTable, rulesOf, versionOf } from './export-changes.js';
import { ExportCopy, nullIfRefused } from './export-copy.js';

/** The version of state files. Raise it whenever their layout or the meaning of a cell changes. */
const FORMAT = 3;
/** The length of the end of a state file: the index's length and the checksum. */
const TRAILER_BYTES = 4 + DIGEST;
const BLOCK_BYTES = 2 ** 20;

interface StateIndex {
  /** The offset at which the export ends, and then those at which the pages end. */
  readonly ends: readonly number[];
  readonly records: number;
  readonly facts: NoticeFacts;
}

/**
 * Returns a `shortcut` for `readTableFiles` that keeps its state in a folder. The records, notices and errors are
 * those of a whole read, but the counts and samples in `columns` may cover only the changed rows. A state that is
 * damaged, another user's, or made under other rules is ignored.
 * @throws {@link DatasetStorageError}, also from the returned function
 */
export function readerWithState(schema: Schema, folder: string) {
  inFolder(folder, () => makeDirectory(folder, SECRET_FOLDER));
  return async (file: TableFile, readWhole: () => Promise<ReadTable>): Promise<ReadTable> => {
    const path = csvPathOf(file.file, file.dialect);
    if (path === null) return readWhole();
    const version = versionOf(path);
    const state = join(folder, `${hash('sha256', file.bank).slice(0, 32)}.state`);
    const compared = await readChanges(state, schema, file, path).catch(nullIfRefused);
    const table = compared?.table ?? (await readWhole());
    if (!table.hasIndependentRows || !table.noticeFacts) return table;
    const copy = compared?.copy ?? (await ExportCopy.of(path, file.dialect, {}).catch(nullIfRefused));
    try {
      // The copy and the records may come from separate reads, between which the file may have changed.
      if (copy && versionOf(path) === version) {
        const content = withChecksum(contentOf(copy, table), checksumFor(schema, file));
        inFolder(folder, () => writeAtomically(state, content, { mode: SECRET_FILE }));
      }
      return table;
    } finally {
      copy?.close();
    }
  };
}

/** Returns the table and the copy of an export by comparing it with a state, or null if it has to be read whole. */
async function readChanges(
  path: string,
  schema: Schema,
  file: TableFile,
  exportPath: string,
): Promise<{ table: ReadTable; copy: ExportCopy } | null> {
  const { dialect } = file;
  const state = new SourceFile(path);
  let earlier: ExportCopy | null = null;
  try {
    const index = verifiedIndex(state, checksumFor(schema, file));
    if (!index) return null;
    const { ends } = index;
    const read = (from: number, to: number) => state.read(from, to);
    earlier = await ExportCopy.from({ name: path, size: ends[0]!, read }, dialect, {});
    const pages = { read: (page: number) => read(ends[page]!, ends[page + 1]!) };
    const held = Dataset.sorted(schema, new PagedRecords(schema, pages, index.records));
    const rows = await earlier?.changesTo(exportPath);
    const changed = rows && changedTable({ dataset: held, noticeFacts: index.facts }, rows, file);
    if (!earlier || !changed) return null;
    const { changes, ...findings } = changed;
    const table = { ...findings, dataset: withChanges(held, changes) };
    const copy = earlier;
    copy.apply(rows);
    earlier = null;
    return { table, copy };
  } finally {
    earlier?.close();
    state.close();
  }
}

/** Merges changes into a copy of a dataset on scratch pages. Of two changes to a key, the later one counts. */
function withChanges({ schema, store, rows }: Dataset, changes: readonly RecordChange[]): Dataset {
  const writer = new PageWriter(scratchPages({}));
  const digests = new Uint8Array(2 * DIGEST);
  const words = wordsOf(digests);
  const write = (keyDigest: Uint8Array, digest: Uint8Array, bytes: Uint8Array): void => {
    digests.set(keyDigest);
    digests.set(digest, DIGEST);
    writer.add(words, 0, bytes);
  };
  let row = 0;
  const copyUpTo = (end: number): void => {
    for (; row < end; row++) {
      const block = store.digestsAround(row);
      const at = DIGEST * (row - block.first);
      write(keyDigestAt(store, row), block.digests.subarray(at, at + DIGEST), store.bytes(row));
    }
  };
  const latest = [...new Map(changes.map((change) => [toHex(change.keyDigest), change])).values()];
  for (const { keyDigest, bytes } of latest.sort((a, b) => compareBytes(a.keyDigest, b.keyDigest))) {
    const position = searchKey(store, rows, keyDigest);
    copyUpTo(position < 0 ? -1 - position : position);
    if (position >= 0) row++;
    if (bytes) write(keyDigest, recordDigest(schema, bytes), bytes);
  }
  copyUpTo(rows.length);
  return Dataset.sorted(schema, writer.end(schema));
}

/** Starts a checksum with everything that determines how a row becomes a stored record. */
function checksumFor(schema: Schema, { dialect }: TableFile): Hash {
  const { unicode, tz } = process.versions;
  const rules = [FORMAT, SOFTWARE_VERSION, unicode, tz, endianness(), toHex(schema.digest), rulesOf(dialect)];
  return createHash('sha256').update(JSON.stringify(rules));
}

/** Yields a state file up to its checksum. */
function* contentOf(copy: ExportCopy, { dataset, noticeFacts }: ReadTable): Generator<Uint8Array> {
  const ends = [0];
  for (const block of copy.blocks()) {
    ends[0]! += block.length;
    yield block;
  }
  for (const page of (dataset.store as PagedRecords).allPages()) {
    ends.push(ends.at(-1)! + page.length);
    yield page;
  }
  const index: StateIndex = { ends, records: dataset.size, facts: noticeFacts! };
  const json = Buffer.from(JSON.stringify(index));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  yield Buffer.concat([json, length]);
}

function* withChecksum(pieces: Iterable<Uint8Array>, checksum: Hash): Generator<Uint8Array> {
  for (const piece of pieces) {
    checksum.update(piece);
    yield piece;
  }
  yield checksum.digest();
}

/**
 * Returns the index of a state file, or null if it is another user's or has the wrong checksum.
 * @throws `SOURCE_UNREADABLE`
 */
function verifiedIndex(state: SourceFile, checksum: Hash): StateIndex | null {
  // Anybody can compute a checksum, so it does not protect against other users.
  const owner = lstatSync(state.name, { throwIfNoEntry: false })?.uid;
  if (process.geteuid && owner !== process.geteuid()) return null;
  const indexEnd = state.size - TRAILER_BYTES;
  const trailer = state.read(indexEnd, state.size);
  const end = state.size - DIGEST;
  for (let at = 0; at < end; at += BLOCK_BYTES)
    checksum.update(state.read(at, Math.min(at + BLOCK_BYTES, end)));
  if (!checksum.digest().equals(trailer.subarray(-DIGEST))) return null;
  return JSON.parse(state.read(indexEnd - trailer.readUInt32BE(), indexEnd).toString());
}

/** Reports a failure to write as the folder's, so that no bank's file is blamed. */
function inFolder(folder: string, write: () => void): void {
  try {
    write();
  } catch (cause) {
    const fault = cause instanceof StorageFault ? cause : new StorageFault(folder, systemCode(cause));
    const { code, path, reason, message } = fault;
    throw new ConcordatError<DatasetStorageError>({ code, path, reason }, message, { cause });
  }
}
