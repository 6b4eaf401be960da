import { hashEach } from '../../crypto/hashes/hash.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';
import { decodeRecord } from './record.js';

/** One record of a `Dataset`. */
export interface Entry {
  /** SHA-256 of the key, 32 bytes; in a tagged data set the tag of that. */
  readonly keyDigest: Uint8Array;
  /** SHA-256 of `bytes`, 32 bytes; in a tagged data set a hash of the key's tag and the tag of that. */
  readonly digest: Uint8Array;
  /** The record's canonical bytes. */
  readonly bytes: Uint8Array;
  /** The record's values, in the order of the schema's fields. */
  readonly values: readonly Value[];
  /** In a tagged data set what opens the two tags, the key's first: 64 bytes, as secret as the record. */
  readonly oprfElements?: Uint8Array;
}

/** Bytes of a digest. */
export const DIGEST = 32;
/** Records stand in pieces of this size, none in two of them: whatever the number of records, nothing large is copied. */
const CHUNK_BYTES = 2 ** 20;

/** Digests of neighbouring rows, 32 bytes a row, from row `first` on. */
export interface DigestBlock {
  readonly first: number;
  readonly keyDigests: Uint8Array;
  readonly digests: Uint8Array;
}

/** Records by row, in memory or on pages. A row never changes. Reading is cheap in order of key digest. */
export interface RecordStorage {
  readonly size: number;
  /** The digests of a row and its neighbours. The first call after rows were added may hash. */
  digestsAround(row: number): DigestBlock;
  /** The record of a row as an object, which is kept. */
  entry(row: number): Entry;
  /** A copy of a row's canonical bytes. */
  bytes(row: number): Uint8Array;
  /** Writes them into `memory`, from `to` on, and returns where they end. */
  write(row: number, memory: Uint8Array, to: number): number;
}

/** The record of a row as a new object. */
export function entryAt(schema: Schema, records: RecordStorage, row: number): Entry {
  const { first, keyDigests, digests } = records.digestsAround(row);
  const at = DIGEST * (row - first);
  const bytes = records.bytes(row);
  return {
    keyDigest: keyDigests.slice(at, at + DIGEST),
    digest: digests.slice(at, at + DIGEST),
    bytes,
    values: decodeRecord(schema, bytes),
  };
}

/**
 * Canonical bytes and digests of records in flat arrays, by row: as objects a million of them take gigabytes. It only
 * grows, so that data sets which differ in little share one.
 */
export class RecordStore implements RecordStorage {
  /** Rows held. */
  size = 0;
  /** SHA-256 of each row's key, 32 bytes a row. Longer than there are rows; only this class writes to it. */
  keyDigests = new Uint8Array(8 * DIGEST);
  /** Records that were asked for as objects. */
  readonly #entries = new Map<number, Entry>();
  readonly #chunks: Uint8Array[] = [new Uint8Array(1024)];
  /** Bytes used of the last piece. */
  #used = 0;
  /** Where each row's bytes begin: the piece's number times {@link CHUNK_BYTES}, and the place in it. */
  #starts = new Float64Array(8);
  #lengths = new Uint32Array(8);
  #digests = new Uint8Array(0);
  /** Rows whose digests are there. */
  #digested = 0;
  #block: DigestBlock | null = null;

  constructor(private readonly schema: Schema) {}

  /** Adds a record by its canonical bytes and its key's digest; returns its row. */
  add(bytes: Uint8Array, keyDigest: Uint8Array): number {
    const row = this.size++;
    this.#block = null;
    if (row === this.#lengths.length) this.#grow();
    this.#starts[row] = this.#allocate(bytes.length);
    this.#lengths[row] = bytes.length;
    const piece = this.#chunks.at(-1)!;
    piece.set(bytes, this.#used - bytes.length);
    for (let i = 0, at = DIGEST * row; i < DIGEST; i++) this.keyDigests[at + i] = keyDigest[i]!;
    return row;
  }

  /** Adds a record as it is, under digests that may be none of its bytes: a liar's. */
  addUnchecked({ keyDigest, digest, bytes }: Entry): void {
    const row = this.add(bytes, keyDigest);
    this.digests.set(digest, DIGEST * row);
  }

  /** SHA-256 of each row's canonical bytes, 32 bytes a row: of rows that are new, computed when it is asked for. */
  get digests(): Uint8Array {
    const [first, count] = [this.#digested, this.size - this.#digested];
    if (count > 0) {
      if (this.#digests.length < this.keyDigests.length)
        this.#digests = copyInto(new Uint8Array(this.keyDigests.length), this.#digests);
      const out = this.#digests.subarray(DIGEST * first, DIGEST * this.size);
      const write = (index: number, memory: Uint8Array, at: number) => this.write(first + index, memory, at);
      hashEach('record', [this.schema.digest], count, write, out);
      this.#digested = this.size;
    }
    return this.#digests;
  }

  digestsAround(): DigestBlock {
    this.#block ??= { first: 0, keyDigests: this.keyDigests, digests: this.digests };
    return this.#block;
  }

  /** The record of a row, made when it is first asked for and then the same for all who share the store. */
  entry(row: number): Entry {
    const known = this.#entries.get(row);
    if (known) return known;
    const entry = entryAt(this.schema, this, row);
    this.#entries.set(row, entry);
    return entry;
  }

  /** A store of these rows alone, in this order. */
  static of(schema: Schema, records: RecordStorage, rows: Uint32Array): RecordStore {
    const store = new RecordStore(schema);
    store.#digests = new Uint8Array(DIGEST * rows.length);
    for (const row of rows) {
      const { first, keyDigests, digests } = records.digestsAround(row);
      const at = DIGEST * (row - first);
      const copy = store.add(records.bytes(row), keyDigests.subarray(at, at + DIGEST));
      store.#digests.set(digests.subarray(at, at + DIGEST), DIGEST * copy);
    }
    store.#digested = store.size;
    return store;
  }

  /** Writes a row's canonical bytes into `memory`, from `to` on, and returns where they end. */
  write(row: number, memory: Uint8Array, to: number): number {
    const { piece, at } = this.#find(row);
    const length = this.#lengths[row]!;
    memory.set(piece.subarray(at, at + length), to);
    return to + length;
  }

  /** A copy of a row's canonical bytes. */
  bytes(row: number): Uint8Array {
    const { piece, at } = this.#find(row);
    return piece.slice(at, at + this.#lengths[row]!);
  }

  /** Whether a row has these canonical bytes. */
  holds(row: number, bytes: Uint8Array): boolean {
    if (this.#lengths[row] !== bytes.length) return false;
    const { piece, at } = this.#find(row);
    for (let i = 0; i < bytes.length; i++) if (piece[at + i] !== bytes[i]) return false;
    return true;
  }

  #find(row: number): { readonly piece: Uint8Array; readonly at: number } {
    const start = this.#starts[row]!;
    return { piece: this.#chunks[Math.floor(start / CHUNK_BYTES)]!, at: start % CHUNK_BYTES };
  }

  /** Takes so many bytes of the last piece, or of a new one; returns where they begin. */
  #allocate(length: number): number {
    let last = this.#chunks.at(-1)!;
    if (this.#used + length > last.length && last.length < CHUNK_BYTES) {
      // Most data sets are small: the piece grows up to its full size.
      last = copyInto(new Uint8Array(Math.min(CHUNK_BYTES, 2 * (last.length + length))), last);
      this.#chunks[this.#chunks.length - 1] = last;
    }
    if (this.#used + length > last.length) {
      this.#chunks.push(new Uint8Array(CHUNK_BYTES));
      this.#used = 0;
    }
    const start = CHUNK_BYTES * (this.#chunks.length - 1) + this.#used;
    this.#used += length;
    return start;
  }

  #grow(): void {
    const rows = 2 * this.#lengths.length;
    this.#starts = copyInto(new Float64Array(rows), this.#starts);
    this.#lengths = copyInto(new Uint32Array(rows), this.#lengths);
    this.keyDigests = copyInto(new Uint8Array(DIGEST * rows), this.keyDigests);
  }
}

/** An array with what a shorter one has. */
export function copyInto<A extends { set(from: A): void }>(larger: A, from: A): A {
  larger.set(from);
  return larger;
}
