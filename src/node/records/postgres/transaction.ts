/** Turns the rows that one transaction deleted and inserted into changes of records. */

import { toHex } from '../../../crypto/encoding/bytes.js';
import { encodeRecord, keyDigest } from '../../../data/schema/record.js';
import type { Schema } from '../../../data/schema/schema.js';
import { unlessRefused } from '../../../errors/error.js';
import type { FeedChange } from '../feed.js';
import type { PublishedTable } from './published-table.js';

/** The memory that a transaction's rows may take. After a larger transaction, the table is read again. */
const MAX_TRANSACTION_BYTES = 2 ** 26;
/** The approximate memory of a row until it has been delivered, apart from its text. */
const ROW_BYTES = 400;

/** A row by column name. A null is SQL's, and undefined is a value that the server did not send. */
type Tuple = Readonly<Record<string, string | null | undefined>>;

/**
 * The net effect of a transaction. Applying its statements in order would be wrong: under a deferrable
 * constraint, or if only selected rows have unique keys, one row can take a key before another row gives that
 * key up.
 */
export class Transaction {
  /**
   * The insertions minus the deletions of each row, by the JSON of its cells. Null if the effect is unknown.
   */
  #balances: Map<string, number> | null = new Map();
  #bytes = 0;

  constructor(
    private readonly schema: Schema,
    private readonly table: PublishedTable,
  ) {}

  /**
   * Counts an inserted row with 1 and a deleted row with −1. The row is null if the server sent only its key.
   */
  count(row: Tuple | null, sign: 1 | -1): void {
    const balances = this.#balances;
    if (!balances) return;
    const { columns, wanted } = this.table;
    const cells = columns.map(({ name }, i) => (wanted.has(i) ? row?.[name] : null));
    const text = JSON.stringify(cells);
    const balance = (balances.get(text) ?? 0) + sign;
    const size = ROW_BYTES + 2 * text.length;
    if (!balances.has(text)) this.#bytes += size;
    if (balance === 0) {
      balances.delete(text);
      this.#bytes -= size;
    } else balances.set(text, balance);
    if (cells.includes(undefined) || this.#bytes > MAX_TRANSACTION_BYTES) this.giveUp();
  }

  /** Notes that only a whole read can tell what the transaction did. */
  giveUp(): void {
    this.#balances = null;
  }

  /**
   * Returns the removals and then the new records, or null if the table must be read again. That read reports
   * a row that repeats a key, or is invalid and cannot get a placeholder.
   */
  changes(at: number): FeedChange[] | null {
    const balances = this.#balances;
    if (!balances) return null;
    const removed: FeedChange[] = [];
    const added = new Map<string, FeedChange>();
    return unlessRefused(() => {
      for (const [text, balance] of balances) {
        const cells: (string | null)[] = JSON.parse(text);
        const row = this.#parse(cells.map((cell) => cell ?? ''));
        if (!row) continue;
        const { values } = row;
        if (balance < 0) {
          removed.push({ at, values, isRemoved: true });
          continue;
        }
        const key = toHex(keyDigest(this.schema, values));
        if (balance > 1 || added.has(key)) return null;
        added.set(key, { at, ...row, isRemoved: false });
      }
      return [...removed, ...added.values()];
    });
  }

  /** Returns a row's record, or its key and faults if a placeholder may stand for it. Null if it has no record. */
  #parse(cells: string[]): Pick<FeedChange, 'values' | 'unreadable'> | null {
    try {
      const values = this.table.parse(cells);
      // This refuses a record that is too large, which would otherwise make the feed fail.
      if (values) encodeRecord(this.schema, values);
      return values && { values };
    } catch (error) {
      const unreadable = this.table.parseUnreadable(cells);
      if (!unreadable) throw error;
      return { values: unreadable.values, unreadable };
    }
  }
}
