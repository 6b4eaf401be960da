/**
 * Datasets that are larger than memory. This file stores sorted records on pages that the host keeps, and
 * `record-sorter.ts` sorts incoming records onto such pages, reusing the records of rows that have not
 * changed since the previous read.
 */

import {
  copyInto,
  DIGEST,
  type DigestBlock,
  type Entry,
  entryAt,
  type RecordStorage,
} from '../records/record-store.js';
import type { Schema } from '../schema/schema.js';

/**
 * Append-only storage of numbered byte strings, provided by the host.
 *
 * A read must return exactly what was appended, or throw. It must never throw a `ConcordatError`, which a
 * bank would mistake for the rejection of a peer's message. Pages are read while a hash is being computed, so
 * the implementation must not use this library's hash functions.
 */
export interface Pages {
  /** Stores a copy of the bytes and returns their page number, counting from 0. */
  append(bytes: Uint8Array): number;
  /**
   * Returns a page, which the caller must not modify. Its offset in its buffer must be a multiple of four.
   */
  read(page: number): Uint8Array;
}

/**
 * The number of rows in a block. A block takes three pages: key and record digests, offsets and canonical
 * bytes, and fingerprints.
 */
const BLOCK_ROWS = 512;
// The index of each page within its block.
const DIGESTS = 0;
const BYTES = 1;
const FINGERPRINTS = 2;
/** The number of pages in a block. Each of the three kinds of page is called a column. */
const COLUMNS = 3;
/** The number of blocks of each column that are cached in memory. */
const CACHED_BLOCKS = 16;
/** The length of a digest in 32-bit words. */
export const DIGEST_WORDS = DIGEST / 4;
/**
 * The length in 32-bit words of a fingerprint: a keyed hash of the source row that a record was read from, by
 * which a later read recognises unchanged rows. All zeros means that the record has none.
 */
export const FINGERPRINT_WORDS = 4;

/** Returns a view of the bytes as 32-bit words, in the machine's byte order. */
export const wordsOf = (bytes: Uint8Array): Int32Array =>
  new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 2);

/** Copies a few words without creating a view, which would cost more than the copy. */
export function copyWords(from: Int32Array, at: number, into: Int32Array, to: number, count: number): void {
  for (let i = 0; i < count; i++) into[to + i] = from[at + i]!;
}

/** A growable byte buffer that can also be accessed as 32-bit words. */
export class GrowableBuffer {
  bytes: Uint8Array = new Uint8Array(0);
  words: Int32Array = new Int32Array(0);
  used = 0;

  /** Reserves `length` more bytes and returns their offset. */
  allocate(length: number): number {
    const at = this.used;
    this.used += length;
    if (this.used > this.bytes.length) {
      this.bytes = copyInto(new Uint8Array(Math.ceil(1.5 * this.used)), this.bytes);
      this.words = wordsOf(this.bytes);
    }
    return at;
  }

  /** Empties the buffer and returns its contents, which are valid until the next allocation. */
  drain(): Uint8Array {
    const taken = this.bytes.subarray(0, this.used);
    this.used = 0;
    return taken;
  }
}

interface Page extends DigestBlock {
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
}

/** Records stored on pages in key-digest order, with a few pages cached in memory. */
export class PagedRecords implements RecordStorage {
  readonly #cache = new Array<Page | null>(COLUMNS * CACHED_BLOCKS).fill(null);
  readonly #entries = new Map<number, Entry>();

  /** @param pages the pages on which a {@link PageWriter} wrote `size` records of this schema */
  constructor(
    private readonly schema: Schema,
    private readonly pages: Pages,
    readonly size: number,
  ) {}

  digestsAround(row: number): DigestBlock {
    return this.#page(row, DIGESTS);
  }

  entry(row: number): Entry {
    if (!this.#entries.has(row)) this.#entries.set(row, entryAt(this.schema, this, row));
    return this.#entries.get(row)!;
  }

  bytes(row: number): Uint8Array {
    return this.#view(row).slice();
  }

  write(row: number, memory: Uint8Array, to: number): number {
    const bytes = this.#view(row);
    memory.set(bytes, to);
    return to + bytes.length;
  }

  /** Returns the fingerprints of all rows. */
  fingerprints(): Int32Array {
    const fingerprints = new Int32Array(FINGERPRINT_WORDS * this.size);
    for (let row = 0; row < this.size; row += BLOCK_ROWS)
      fingerprints.set(this.#page(row, FINGERPRINTS).words, FINGERPRINT_WORDS * row);
    return fingerprints;
  }

  /** Copies the rows from `from` up to `to` to a writer, unchanged. */
  copy(from: number, to: number, writer: PageWriter): void {
    for (let row = from; row < to; ) {
      const count = Math.min(to - row, BLOCK_ROWS - (row % BLOCK_ROWS), writer.freeRows);
      writer.addRun(
        this.#page(row, DIGESTS),
        this.#page(row, BYTES),
        this.#page(row, FINGERPRINTS),
        row % BLOCK_ROWS,
        count,
      );
      row += count;
    }
  }

  #view(row: number): Uint8Array {
    const { bytes, words, first } = this.#page(row, BYTES);
    return bytes.subarray(words[row - first]!, words[row - first + 1]!);
  }

  #page(row: number, column: number): Page {
    const first = row - (row % BLOCK_ROWS);
    const number = COLUMNS * (first / BLOCK_ROWS) + column;
    const slot = number % (COLUMNS * CACHED_BLOCKS);
    const known = this.#cache[slot];
    if (known?.first === first) return known;
    const bytes = this.pages.read(number);
    const page = {
      first,
      bytes,
      words: wordsOf(bytes),
      keyDigests: bytes,
      digests: bytes.subarray(DIGEST * BLOCK_ROWS),
    };
    this.#cache[slot] = page;
    return page;
  }
}

/** Writes records to empty page storage. The records must arrive in key-digest order. */
export class PageWriter {
  size = 0;
  readonly #digests = new Int32Array(2 * DIGEST_WORDS * BLOCK_ROWS);
  readonly #fingerprints = new Int32Array(FINGERPRINT_WORDS * BLOCK_ROWS);
  readonly #bytes = new GrowableBuffer();

  constructor(private readonly pages: Pages) {
    this.#begin();
  }

  /** The number of rows that still fit in the current block. */
  get freeRows(): number {
    return BLOCK_ROWS - (this.size % BLOCK_ROWS);
  }

  /**
   * Appends a record.
   * @param words holds the key digest, the record digest and the fingerprint, starting at `at`
   */
  add(words: Int32Array, at: number, record: Uint8Array): void {
    const row = this.size % BLOCK_ROWS;
    copyWords(words, at, this.#digests, DIGEST_WORDS * row, DIGEST_WORDS);
    copyWords(words, at + DIGEST_WORDS, this.#digests, DIGEST_WORDS * (BLOCK_ROWS + row), DIGEST_WORDS);
    copyWords(words, at + 2 * DIGEST_WORDS, this.#fingerprints, FINGERPRINT_WORDS * row, FINGERPRINT_WORDS);
    const to = this.#bytes.allocate(record.length);
    this.#bytes.bytes.set(record, to);
    this.#bytes.words[row + 1] = to + record.length;
    this.#added(1);
  }

  /** Appends consecutive rows of another block. `count` must not exceed {@link freeRows}. */
  addRun(digests: Page, records: Page, fingerprints: Page, from: number, count: number): void {
    const row = this.size % BLOCK_ROWS;
    for (const half of [0, BLOCK_ROWS]) {
      const at = DIGEST_WORDS * (half + from);
      this.#digests.set(digests.words.subarray(at, at + DIGEST_WORDS * count), DIGEST_WORDS * (half + row));
    }
    this.#fingerprints.set(
      fingerprints.words.subarray(FINGERPRINT_WORDS * from, FINGERPRINT_WORDS * (from + count)),
      FINGERPRINT_WORDS * row,
    );
    const start = records.words[from]!;
    const run = records.bytes.subarray(start, records.words[from + count]!);
    const to = this.#bytes.allocate(run.length);
    this.#bytes.bytes.set(run, to);
    for (let i = 1; i <= count; i++) this.#bytes.words[row + i] = to + records.words[from + i]! - start;
    this.#added(count);
  }

  end(schema: Schema): PagedRecords {
    if (this.freeRows < BLOCK_ROWS) this.#flush(BLOCK_ROWS - this.freeRows);
    return new PagedRecords(schema, this.pages, this.size);
  }

  #added(count: number): void {
    this.size += count;
    if (this.freeRows === BLOCK_ROWS) this.#flush(BLOCK_ROWS);
  }

  #flush(rows: number): void {
    this.pages.append(new Uint8Array(this.#digests.buffer, 0, DIGEST * (BLOCK_ROWS + rows)));
    this.pages.append(this.#bytes.drain());
    this.pages.append(new Uint8Array(this.#fingerprints.buffer, 0, 4 * FINGERPRINT_WORDS * rows));
    this.#begin();
  }

  #begin(): void {
    this.#bytes.allocate(4 * (BLOCK_ROWS + 1));
    this.#bytes.words[0] = this.#bytes.used;
  }
}
