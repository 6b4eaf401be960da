import { compareBytes } from '../../crypto/encoding/bytes.js';
import { Dataset } from '../records/dataset.js';
import { DIGEST } from '../records/record-store.js';
import type { Schema } from '../schema/schema.js';
import { BINS, Bin, Bins } from './bins.js';
import { PreviousRows } from './known-rows.js';
import { type PagedRecords, type Pages, PageWriter } from './paged-records.js';

/** The storage in which a dataset is sorted and kept. */
export interface SorterStorage {
  /** Empty page storage that receives the sorted records. */
  readonly pages: Pages;
  /** Empty page storage for temporary data, which is not needed once sorting ends. */
  readonly scratch: Pages;
  /** The secret key for row fingerprints, 16 bytes, or null if nothing is kept for a later read. */
  readonly fingerprintKey: Uint8Array | null;
  /** The records of the previous read, if it used the same rules and fingerprint key. */
  readonly previous: PagedRecords | null;
}

/** One of possibly several rows with the same key. */
export interface KeyedRow {
  readonly line: number;
  readonly record: Uint8Array;
}

/** A row of which only the key could be parsed. */
export interface UnreadableRow {
  readonly line: number;
  readonly keyDigest: Uint8Array;
}

/**
 * Decides whether to keep a key that has several rows (given in line order) or an unreadable row. It may
 * return true only if all rows are the same record.
 */
export type DuplicateHandler = (twins: readonly KeyedRow[], suspect: UnreadableRow | undefined) => boolean;

function compare(a: Uint8Array, from: number, b: Uint8Array, at: number): number {
  for (let i = 0; i < DIGEST; i++) if (a[from + i] !== b[at + i]) return a[from + i]! - b[at + i]!;
  return 0;
}

/**
 * Sorts records that arrive in any order into a paged dataset. Duplicate keys are found at the end, when they
 * are adjacent.
 */
export class RecordSorter {
  /** The bins, to which the caller adds the records of new rows. */
  readonly bins: Bins;
  /** The number of rows that were reused from the previous read. */
  kept = 0;
  readonly #previousRows: PreviousRows | null;
  readonly #writer: PageWriter;
  /** The first row of the previous read that has not been merged yet. */
  #nextPrevious = 0;

  constructor(
    private readonly schema: Schema,
    readonly storage: SorterStorage,
  ) {
    this.bins = new Bins(schema, storage.scratch);
    this.#previousRows = storage.previous && new PreviousRows(storage.previous);
    this.#writer = new PageWriter(storage.pages);
  }

  /** Reuses the record of a row that the previous read also had. Returns false if the row must be parsed. */
  keep(print: Int32Array, line: number): boolean {
    if (!this.#previousRows?.keep(print, line)) return false;
    this.kept++;
    return true;
  }

  /** Merges the new records with the reused ones. Records whose rows did not appear again are dropped. */
  end(suspects: readonly UnreadableRow[], judge: DuplicateHandler): Dataset {
    const waiting = [...suspects].sort((a, b) => compareBytes(b.keyDigest, a.keyDigest) || b.line - a.line);
    const bin = new Bin();
    for (let number = 0; number < BINS; number++) {
      const order = this.bins.load(number, bin);
      for (let from = 0; from < order.length; ) {
        const at = order[from]!;
        let to = from + 1;
        while (to < order.length && compare(bin.bytes, 4 * at, bin.bytes, 4 * order[to]!) === 0) to++;
        while (waiting.length > 0 && compare(waiting.at(-1)!.keyDigest, 0, bin.bytes, 4 * at) < 0)
          this.#checkKeptRow(waiting.pop()!, judge);
        const isSuspect =
          waiting.length > 0 && compare(waiting.at(-1)!.keyDigest, 0, bin.bytes, 4 * at) === 0;
        const kept = this.#copyUpTo(bin.bytes, 4 * at);
        const isAlone = to === from + 1 && !kept && !isSuspect;
        if (
          isAlone ||
          judge(rowsOfKey(bin, order.subarray(from, to), kept), isSuspect ? waiting.pop() : undefined)
        )
          this.#writer.add(bin.words, at, bin.record(at));
        from = to;
      }
    }
    while (waiting.length > 0) this.#checkKeptRow(waiting.pop()!, judge);
    if (this.storage.previous) this.#copy(this.storage.previous.size);
    return Dataset.sorted(this.schema, this.#writer.end(this.schema));
  }

  /** Handles an unreadable row whose key no new row has, but a reused record may have. */
  #checkKeptRow(suspect: UnreadableRow, judge: DuplicateHandler): void {
    const kept = this.#copyUpTo(suspect.keyDigest, 0);
    if (kept && judge([kept], suspect)) this.#nextPrevious--;
  }

  /**
   * Writes the reused records that sort below a key digest. A reused record with exactly that key is skipped
   * and returned.
   */
  #copyUpTo(key: Uint8Array, at: number): KeyedRow | null {
    const { previous: earlier } = this.storage;
    if (!earlier) return null;
    let row = this.#nextPrevious;
    let order = -1;
    for (; row < earlier.size; row++) {
      const { first, keyDigests } = earlier.digestsAround(row);
      order = compare(keyDigests, DIGEST * (row - first), key, at);
      if (order >= 0) break;
    }
    this.#copy(row);
    const line = order === 0 ? this.#previousRows!.lines[this.#nextPrevious++]! : 0;
    return line === 0 ? null : { line, record: earlier.bytes(row) };
  }

  #copy(end: number): void {
    const { lines } = this.#previousRows!;
    for (let from = this.#nextPrevious; from < end; ) {
      let to = from;
      while (to < end && lines[to] !== 0) to++;
      this.storage.previous!.copy(from, to, this.#writer);
      from = to + 1;
    }
    this.#nextPrevious = end;
  }
}

function rowsOfKey(bin: Bin, starts: Uint32Array, kept: KeyedRow | null): KeyedRow[] {
  const twins = Array.from(starts, (at): KeyedRow => ({ line: bin.line(at), record: bin.record(at) }));
  return twins.concat(kept ?? []).sort((a, b) => a.line - b.line);
}
