/**
 * Makes the errors in the banks' copies of a real table. Broadcast is compared after compression, so an error
 * must not change how well its column compresses. A misspelt country would add a word that the table lacks,
 * and an identifier copied from another row would add a repetition. Therefore a value is replaced by that of
 * another row, but a text that occurs only once takes just one character from that row.
 */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { Field } from '../../data/schema/field.js';
import { partitionPoint } from '../../data/schema/integer.js';
import { encodeRecord, keyDigest } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import { readValue, type Value } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import type { Random } from '../../virtual/random.js';
import type { ErrorModel, Values } from './bank-errors.js';
import { changeableFields, restateField } from './falsify.js';

/** The number of keys that are tried for an extra row. A table may already use every key that is allowed. */
const KEY_ATTEMPTS = 32;

/** Errors that follow the values of a table. Each is a valid record of the table's schema. */
export class TableErrors implements ErrorModel {
  /** The fields outside the key whose values vary in the table, or all changeable ones if none does. */
  readonly fields: readonly number[];
  readonly #schema: Schema;
  /** The values of each field in all rows, sorted, so that equal values are neighbours. */
  readonly #columns: readonly Values[];

  /** @param truth the same records as `rows` */
  constructor(
    private readonly rows: readonly Values[],
    private readonly truth: Dataset,
  ) {
    this.#schema = truth.schema;
    this.#columns = this.#schema.fields.map((_, field) => rows.map((row) => row[field]!).sort(compare));
    const changeable = changeableFields(this.#schema);
    const varying = changeable.filter((field) => this.#columns[field]![0] !== this.#columns[field]!.at(-1));
    this.fields = varying.length > 0 ? varying : changeable;
  }

  misstate(row: Values, random: Random): Values | null {
    return this.fields.length > 0 ? this.restate(row, random.pick(this.fields), random) : null;
  }

  restate(row: Values, field: number, random: Random): Values {
    const value = this.#otherValue(field, row[field]!, random);
    const changed = value === undefined ? null : row.with(field, value);
    return changed && this.#isValid(changed) ? changed : restateField(this.#schema, row, field, random);
  }

  /** Returns a maker of extra rows, each of which is a row of the table under a new key. */
  extraRows(random: Random): () => Values | null {
    const schema = this.#schema;
    const addedKeys = new Set<string>();
    return () => {
      for (let attempt = 0; attempt < KEY_ATTEMPTS; attempt++) {
        const model = random.pick(this.rows);
        const field = random.pick(schema.keyIndexes);
        // The table's own values give a new key only if its keys are sparse, so later attempts go beyond them.
        const row =
          attempt < KEY_ATTEMPTS / 4
            ? this.restate(model, field, random)
            : this.#beyondColumn(model, field, random);
        if (!this.#isValid(row)) continue;
        const key = keyDigest(schema, row);
        if (this.truth.get(key) || addedKeys.has(toHex(key))) continue;
        addedKeys.add(toHex(key));
        return row;
      }
      return null;
    };
  }

  /**
   * Returns a copy of a row whose key field has a value that its column probably lacks. A number or date
   * continues the column's range, and so is about as long as the others. The row may be invalid.
   */
  #beyondColumn(row: Values, field: number, random: Random): Values {
    const column = this.#columns[field]!;
    const highest = column.at(-1);
    if (typeof highest !== 'bigint') return restateField(this.#schema, row, field, random);
    return row.with(field, highest + BigInt(1 + random.int(column.length)));
  }

  /** Returns a value that differs from `value` and suits its column, or undefined if the column has none. */
  #otherValue(field: number, value: Value, random: Random): Value | undefined {
    const column = this.#columns[field]!;
    const first = partitionPoint(column, (other) => compare(other, value) < 0);
    const occurrences = partitionPoint(column, (other) => compare(other, value) <= 0) - first;
    if (occurrences === column.length) return undefined;

    const drawn = random.int(column.length - occurrences);
    const other = column[drawn < first ? drawn : drawn + occurrences]!;
    if (occurrences > 1 || typeof value !== 'string' || typeof other !== 'string') return other;
    return takeCharacter(this.#schema.fields[field]!, value, other, random) ?? other;
  }

  /** Returns false for a record that is too long, or whose key is invalid or outside the partition. */
  #isValid(row: Values): boolean {
    return unlessRefused(() => encodeRecord(this.#schema, row)) !== null;
  }
}

/** Orders the values of one field, with null first. */
function compare(a: Value, b: Value): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return a < b ? -1 : 1;
}

/**
 * Replaces one character of a text with the one that `other` has in its place, so that a pattern which both
 * texts follow is kept. Returns null if one text begins with the other, or if a reader would refuse or
 * normalise the new text.
 */
function takeCharacter(field: Field, text: string, other: string, random: Random): string | null {
  const own = [...text];
  const others = [...other];
  const places = [...own.keys()].filter((i) => i < others.length && own[i] !== others[i]);
  if (places.length === 0) return null;
  const at = random.pick(places);
  const changed = own.with(at, others[at]!).join('');
  return unlessRefused(() => readValue(field, changed)) === changed ? changed : null;
}
