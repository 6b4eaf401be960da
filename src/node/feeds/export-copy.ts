/**
 * Finds the rows that differ between two CSV exports without parsing either, by content-defined chunking
 * (Muthitacharoen, Chen and Mazières, "A Low-bandwidth Network File System", 2001). A chunk ends after each row whose
 * own hash is a multiple of 32, so an inserted or removed row changes only its own chunk. Chunks are compared by their
 * SHA-256 digests, and the rows of those that differ are compared as bytes.
 */

import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import type { Dialect } from '../../sources/dialects/dialect.js';
import { decodeTable } from '../../sources/encodings/decode-text.js';
import { isSingleByte } from '../../sources/encodings/encodings.js';
import { SourceFile } from '../../sources/source-file.js';
import { nextTurn } from '../../system/time.js';
import type { PageFile } from '../datasets/page-file.js';
import { type ScratchOptions, scratchPages } from '../datasets/read-dataset.js';

/** The number of bytes that are read at a time. An export with a longer row is not compared. */
const BLOCK_BYTES = 2 ** 20;
/** The average number of rows in a chunk is two to this power. */
const CHUNK_BITS = 5;
/** The length after which a chunk ends with its current row, whatever that row's hash is. */
const MAX_CHUNK_BYTES = 2 ** 16;
/** The largest total length of one export's differing chunks, which bounds the memory of a comparison. */
const MAX_DIFFERING_BYTES = 2 ** 25;

const LF = 0x0a;
const CR = 0x0d;

type ExportBytes = Pick<SourceFile, 'name' | 'size' | 'read'>;

/** Consecutive whole rows on a page of the copy. */
interface Chunk {
  readonly digest: string;
  readonly page: number;
  readonly from: number;
  readonly to: number;
}

/** The rows that only one of two exports has. Each row is its bytes as a Latin-1 string, without the line end. */
export interface RowChanges {
  readonly removed: readonly string[];
  readonly added: readonly string[];
}

/** A private copy of a CSV export, cut into chunks. It lives on scratch pages until it is closed. */
export class ExportCopy {
  readonly #chunks: Chunk[] = [];
  readonly #scanner: RowScanner;
  /** The lines that the dialect skips, with the byte-order mark. */
  #preamble = '';
  /** The header row, unless the dialect names the columns. */
  #header: readonly string[] = [];
  /** The rows that the dialect passes over at the end. */
  #footer: readonly string[] = [];

  private constructor(
    private readonly dialect: Dialect,
    private readonly pages: PageFile,
  ) {
    this.#scanner = new RowScanner(dialect);
  }

  /**
   * Copies an export. Returns null if its rows cannot be told apart as bytes, because of its encoding, its special
   * characters, a very long row or a quote that does not end.
   * @throws `SourceError`, `TableError`, `StorageFault`
   */
  static async of(path: string, dialect: Dialect, scratch: ScratchOptions): Promise<ExportCopy | null> {
    const file = new SourceFile(path);
    try {
      return await ExportCopy.from(file, dialect, scratch);
    } finally {
      file.close();
    }
  }

  /** Like {@link of}, for the bytes of an open file. */
  static async from(
    file: ExportBytes,
    dialect: Dialect,
    scratch: ScratchOptions,
  ): Promise<ExportCopy | null> {
    const { encoding, delimiter, quote, escape: escapes } = dialect;
    const isUnicode = encoding === null || encoding === 'utf-8';
    if (!isUnicode && !isSingleByte(encoding)) return null;
    if ([delimiter, quote, escapes].some((each) => each && each.charCodeAt(0) > 0x7f)) return null;
    const copy = new ExportCopy(dialect, scratchPages(scratch));
    let isWhole = false;
    try {
      isWhole = await copy.#fill(file, isUnicode);
      return isWhole ? copy : null;
    } finally {
      if (!isWhole) copy.close();
    }
  }

  /** Returns the rows that differ from an earlier copy in the same dialect, or null if the header or too much does. */
  changesSince(earlier: ExportCopy): RowChanges | null {
    if (this.#header[0] !== earlier.#header[0]) return null;
    const unmatched = new Map<string, number>();
    for (const { digest } of earlier.#chunks) count(unmatched, digest, 1);
    const takeMatch = ({ digest }: Chunk): boolean => {
      if (!unmatched.has(digest)) return false;
      count(unmatched, digest, -1);
      return true;
    };
    const appeared = this.#chunks.filter((chunk) => !takeMatch(chunk));
    const vanished = earlier.#chunks.filter(takeMatch);
    const lengthOf = (chunks: Chunk[]) => chunks.reduce((sum, { from, to }) => sum + to - from, 0);
    if (Math.max(lengthOf(appeared), lengthOf(vanished)) > MAX_DIFFERING_BYTES) return null;

    const surplus = new Map<string, number>();
    for (const row of this.#rowsOf(appeared)) count(surplus, row, 1);
    for (const row of earlier.#rowsOf(vanished)) count(surplus, row, -1);
    // The chunks include the footers, which are not rows of the table.
    for (const row of this.#footer) count(surplus, row, -1);
    for (const row of earlier.#footer) count(surplus, row, 1);
    const removed: string[] = [];
    const added: string[] = [];
    for (const [row, times] of surplus)
      for (let i = 0; i < Math.abs(times); i++) (times > 0 ? added : removed).push(row);
    return { removed, added };
  }

  /** Returns the bytes of a file like this export, which has only these rows between its header and its footer. */
  excerpt(rows: readonly string[]): Uint8Array {
    // Empty lines do not count, and the first one keeps a row from being taken for a byte-order mark.
    const lines = ['', ...this.#header, ...rows, ...this.#footer];
    return Buffer.from(this.#preamble + lines.join('\n'), 'latin1');
  }

  /** Yields the bytes of the export, in order. */
  *blocks(): Generator<Uint8Array> {
    for (let page = 0; page <= (this.#chunks.at(-1)?.page ?? -1); page++) yield this.pages.read(page);
  }

  close(): void {
    this.pages.close();
  }

  /** Reads the file into chunks, and returns whether that was possible. */
  async #fill(file: ExportBytes, isUnicode: boolean): Promise<boolean> {
    const buffer = Buffer.allocUnsafeSlow(Math.min(BLOCK_BYTES, file.size));
    for (let offset = 0; offset < file.size; await nextTurn()) {
      const bytes = file.read(offset, Math.min(offset + BLOCK_BYTES, file.size), buffer);
      const isLast = offset + bytes.length === file.size;
      const start = offset === 0 ? preambleLength(bytes, this.dialect.skipLines) : 0;
      const ends = start < 0 ? [] : this.#chunkEnds(bytes, start, isLast);
      const block = bytes.subarray(0, ends.at(-1) ?? 0);
      if (block.length === 0 || (isUnicode && !isUtf8(block))) return false;
      if (offset === 0) {
        // This refuses what a whole read refuses by the start of the file, such as JSON.
        decodeTable(file.name, block, this.dialect.encoding);
        this.#preamble = block.toString('latin1', 0, start);
      }
      const page = this.pages.append(block);
      for (const [i, to] of ends.entries()) {
        const from = ends[i - 1] ?? start;
        this.#chunks.push({ digest: hash('sha256', block.subarray(from, to), 'base64'), page, from, to });
      }
      offset += block.length;
    }
    // Only the last chunk can be without a row.
    const { columns, footerRows } = this.dialect;
    const outerRows = footerRows + (columns === null ? 1 : 0);
    const lastRows = [...this.#rowsOf(this.#chunks.slice(-outerRows - 1))];
    if (lastRows.length < outerRows) return false;
    this.#footer = lastRows.slice(lastRows.length - footerRows);
    if (columns === null) this.#header = [...this.#rowsOf(this.#chunks.slice(0, 1))].slice(0, 1);
    return true;
  }

  /** Returns the offsets at which the whole chunks of a block end. The next block starts at the last of them. */
  #chunkEnds(bytes: Uint8Array, start: number, isLast: boolean): number[] {
    const scanner = this.#scanner;
    const ends: number[] = [];
    let from = start;
    for (let at = start; at < bytes.length; ) {
      at = scanner.endOfRow(bytes, startOfRow(bytes, at));
      if (at < 0 || (at === bytes.length && !isLast)) break;
      if (scanner.hash >>> (32 - CHUNK_BITS) === 0 || at - from > MAX_CHUNK_BYTES || at === bytes.length) {
        ends.push(at);
        from = at;
      }
    }
    return ends;
  }

  *#rowsOf(chunks: readonly Chunk[]): Generator<string> {
    let current = -1;
    let block: Uint8Array = new Uint8Array(0);
    for (const { page, from, to } of chunks) {
      if (page !== current) block = this.pages.read(page);
      current = page;
      const bytes = Buffer.from(block.buffer, block.byteOffset + from, to - from);
      const text = bytes.toString('latin1');
      for (let at = startOfRow(bytes, 0); at < bytes.length; ) {
        const end = this.#scanner.endOfRow(bytes, at);
        yield text.slice(at, end);
        at = startOfRow(bytes, end);
      }
    }
  }
}

/** Adds to the count of a text. A count of zero is not stored. */
function count(counts: Map<string, number>, text: string, by: number): void {
  const sum = (counts.get(text) ?? 0) + by;
  if (sum === 0) counts.delete(text);
  else counts.set(text, sum);
}

/** Returns the length of the byte-order mark and of the lines to skip, or −1 if nothing follows them. */
function preambleLength(bytes: Uint8Array, lines: number): number {
  let at = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0;
  for (let skipped = 0; skipped < lines && at < bytes.length; at++)
    if (bytes[at] === LF || (bytes[at] === CR && bytes[at + 1] !== LF)) skipped++;
  return at < bytes.length ? at : -1;
}

/** Returns the first offset from `from` that is not a line end. */
function startOfRow(bytes: Uint8Array, from: number): number {
  let at = from;
  while (at < bytes.length && (bytes[at] === LF || bytes[at] === CR)) at++;
  return at;
}

/** Finds the ends of rows in bytes, exactly where `parseCsv` finds them in the decoded text. */
class RowScanner {
  /** A 32-bit hash of the last row, apart from its quoted cells' escapes. It only chooses where chunks end. */
  hash = 0;
  readonly #delimiter: number;
  readonly #quote: number;
  readonly #escape: number;

  constructor(dialect: Dialect) {
    this.#delimiter = dialect.delimiter.charCodeAt(0);
    this.#quote = dialect.quote?.charCodeAt(0) ?? -1;
    this.#escape = dialect.escape?.charCodeAt(0) ?? -1;
  }

  /** Returns the offset of the line end after the row at `from`, the length of the bytes, or −1 within quotes. */
  endOfRow(bytes: Uint8Array, from: number): number {
    const { length } = bytes;
    const quote = this.#quote;
    const lastSpecial = Math.max(quote, CR);
    let sum = 0;
    let at = from;
    for (; at < length; at++) {
      const byte = bytes[at]!;
      sum = ((sum << 5) + sum + byte) | 0;
      if (byte > lastSpecial) continue;
      if (byte === LF || byte === CR) break;
      if (byte !== quote || (at > from && bytes[at - 1] !== this.#delimiter)) continue;
      for (at++; ; at++) {
        if (at >= length) return -1;
        const quoted = bytes[at]!;
        sum = ((sum << 5) + sum + quoted) | 0;
        if (quoted === this.#escape || (quoted === quote && bytes[at + 1] === quote)) at++;
        else if (quoted === quote) break;
      }
    }
    this.hash = Math.imul(sum ^ (sum >>> 15), 0x9e3779b1);
    return at;
  }
}
