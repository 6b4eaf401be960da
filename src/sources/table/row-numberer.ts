import { getOrInsert } from '../../data/maps.js';
import { compareValues } from '../../data/resolve/field-claims.js';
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
  /** The reason why the row cannot have a number, or else null. */
  readonly fault: string | null;
  /** Whether it differs in an optional field from the row with the number before. */
  readonly isUnlike: boolean;
}

/** Says that a row cannot be trusted, because a bad row has its key. */
export const unreadableDuplicate = (line: number): string =>
  `line ${line} has the same key, and cannot be read`;

/**
 * Fills in a schema's `occurrence` field, which counts equal rows. Rows that share the rest of the key and
 * differ in a required field are refused: if one were missing at a bank, the others would take each other's
 * numbers there. Optional fields cannot tell rows apart, because some banks may not have them, so they only
 * fix the order.
 */
export class RowNumberer {
  readonly #groups = new Map<string, HeldRow[]>();
  readonly #unreadable = new Map<string, number>();
  /** The fields outside the key, with the required ones first. */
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
    else getOrInsert(this.#groups, key, () => []).push(row);
  }

  /** Returns the readable rows with their numbers, and releases them. */
  *end(): Generator<NumberedRow> {
    for (const [key, rows] of this.#groups) {
      this.#groups.delete(key);
      rows.sort((a, b) => this.#compare(a.values, b.values));
      const fault = this.#faultOf(key, rows[0]!, rows.at(-1)!);
      for (const [i, { line, values }] of rows.entries()) {
        values[this.field] = BigInt(i + 1);
        yield { line, values, fault, isUnlike: i > 0 && this.#compare(rows[i - 1]!.values, values) !== 0 };
      }
    }
  }

  #faultOf(key: string, first: HeldRow, last: HeldRow): string | null {
    if (this.#unreadable.has(key)) return unreadableDuplicate(this.#unreadable.get(key)!);
    const field = this.schema.fields[this.#order.find((f) => first.values[f] !== last.values[f]) ?? -1];
    if (!field || field.optional) return null;
    return `lines ${first.line} and ${last.line} share a key and differ in "${field.name}"; only equal rows are numbered, so add it to the key`;
  }

  #compare(a: readonly Value[], b: readonly Value[]): number {
    const f = this.#order.find((each) => a[each] !== b[each]);
    return f === undefined ? 0 : compareValues(a[f]!, b[f]!);
  }
}
