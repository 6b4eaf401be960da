import { formatKey } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';

/** The maximum number of rows to number. All of them are held in memory until the table ends. */
export const MAX_NUMBERED_ROWS = 2_000_000;

interface HeldRow {
  readonly line: number;
  readonly values: Value[];
}

/** A row whose `occurrence` field is filled in. */
export interface NumberedRow extends HeldRow {
  /** The line of a bad row that shares the rest of the key, which leaves the number unknown, or else null. */
  readonly unreadableLine: number | null;
}

/**
 * Fills in a schema's `occurrence` field, like SQL's `ROW_NUMBER() OVER (PARTITION BY …)` over the rest of the
 * key. Rows are ordered by their values, so banks that hold the same rows in any order get the same records.
 */
export class RowNumberer {
  readonly #groups = new Map<string, HeldRow[]>();
  readonly #unreadable = new Map<string, number>();
  /** The fields to order by. Optional ones only break ties, because some banks may not have them. */
  readonly #order: readonly number[];
  #size = 0;

  /** @param field the index of the `occurrence` field */
  constructor(
    private readonly schema: Schema,
    private readonly field: number,
  ) {
    const { fields, keyIndexes } = schema;
    this.#order = [...fields.keys()]
      .filter((f) => !keyIndexes.includes(f))
      .sort((a, b) => Number(fields[a]!.optional) - Number(fields[b]!.optional));
  }

  /** The number of rows added so far. */
  get size(): number {
    return this.#size;
  }

  /** Adds a row whose `occurrence` is null. A cell outside the key that cannot be read is undefined. */
  add(line: number, values: (Value | undefined)[]): void {
    this.#size++;
    const key = formatKey(this.schema, values as Value[]);
    const row = { line, values: values as Value[] };
    if (values.includes(undefined)) this.#unreadable.set(key, line);
    else if (this.#groups.has(key)) this.#groups.get(key)!.push(row);
    else this.#groups.set(key, [row]);
  }

  /** Returns the readable rows with their numbers, and releases them. */
  *end(): Generator<NumberedRow> {
    for (const [key, rows] of this.#groups) {
      this.#groups.delete(key);
      const unreadableLine = this.#unreadable.get(key) ?? null;
      rows.sort((a, b) => this.#compare(a.values, b.values));
      for (const [i, { line, values }] of rows.entries()) {
        values[this.field] = BigInt(i + 1);
        yield { line, values, unreadableLine };
      }
    }
  }

  #compare(a: readonly Value[], b: readonly Value[]): number {
    const f = this.#order.find((each) => a[each] !== b[each]);
    if (f === undefined) return 0;
    if (a[f] === null || b[f] === null) return a[f] === null ? -1 : 1;
    return a[f]! < b[f]! ? -1 : 1;
  }
}
