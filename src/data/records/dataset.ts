import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import type { Field } from '../schema/field.js';
import { redactKey } from '../schema/redaction.js';
import type { Schema } from '../schema/schema.js';
import { readValue, type Value, valueError } from '../schema/value.js';
import { KeyIndex, searchKey, sortByKey } from './key-order.js';
import { decodeRecord, formatKey, keyDigest, recordDigest, writeRecord } from './record.js';
import { DIGEST, type Entry, type RecordStorage, RecordStore } from './record-store.js';

export type { Entry } from './record-store.js';

/**
 * Why rows are not a data set. Rows count from 0, in the order given; of a duplicate, `row` has the key (as text) that
 * row `earlier` had before it.
 */
export type DatasetError =
  /** Two rows have one key. */
  | {
      readonly code: 'DATASET_DUPLICATE_KEY';
      readonly row: number;
      readonly earlier: number;
      readonly key: string;
      /** Whether the two rows are one record. */
      readonly identical: boolean;
    }
  /** A value of the row is none of its field's; `reason` says which. */
  | { readonly code: 'DATASET_ROW_INVALID'; readonly row: number; readonly reason: string }
  /** No record has the key digest that stands in this place, from 0, of those to be removed. */
  | { readonly code: 'DATASET_KEY_UNKNOWN'; readonly place: number }
  /** It is not tagged under the key that the manifest names. */
  | { readonly code: 'DATASET_OPRF_REQUIRED' }
  /** It is tagged, and this is done with the plain one. */
  | { readonly code: 'DATASET_NOT_PLAIN' };

/** What {@link Dataset.update} changes. */
export interface DatasetChanges {
  /** Whole records, as values in the order of the schema's fields: each is added, or replaces the one under its key. */
  readonly records?: Iterable<readonly Value[]>;
  /** Key digests (`Entry.keyDigest`) of records that go. */
  readonly removed?: Iterable<Uint8Array>;
}

/** What a tagged data set was made from. */
export interface OprfOrigin {
  /** The consortium's key that its tags are under, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** The whole book, under plain digests. */
  readonly plain: Dataset;
  /** The tagged record whose key has this plain digest, if there is one. */
  find(keyDigest: Uint8Array): Entry | undefined;
}

/** Rows of a store that are kept in vain without anything being done about it. */
const SPARE_ROWS = 1024;

/**
 * The entry of a record's canonical bytes, which may come from anywhere.
 * @throws `EncodingError` or `ValueError` as `decodeRecord` does
 */
export function entryOf(schema: Schema, bytes: Uint8Array): Entry {
  const values = decodeRecord(schema, bytes);
  return { keyDigest: keyDigest(schema, values), digest: recordDigest(schema, bytes), bytes, values };
}

/**
 * A bank's records under a schema: every key once, in order of key digest, which is the same order at every bank.
 *
 * @example
 * ```ts
 * import { Dataset, defineSchema } from 'concordat';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const dataset = Dataset.fromObjects(schema, [
 *   { account: 2, balance: '7.00' },
 *   { account: 1, balance: '12.50' },
 * ]);
 * console.log(dataset.size, dataset.entries.map(({ values }) => values[1]).sort()); // 2 [ 1250n, 700n ]
 * ```
 */
export class Dataset {
  /** What its records are checked and ordered by. */
  readonly schema: Schema;
  /** @internal where its records are, perhaps among those of others */
  readonly store: RecordStorage;
  /** @internal the rows of the store that are its records, in order of key digest */
  readonly rows: Uint32Array;
  /** Null unless `OprfElementCache.tagged` made it: then tags stand wherever digests are spoken of. */
  readonly oprf: OprfOrigin | null;
  #entries: readonly Entry[] | undefined;

  private constructor(
    schema: Schema,
    store: RecordStorage,
    rows: Uint32Array,
    tagging: OprfOrigin | null = null,
  ) {
    this.oprf = tagging;
    this.schema = schema;
    this.store = store;
    this.rows = rows;
  }

  /** The number of records. */
  get size(): number {
    return this.rows.length;
  }

  /**
   * All records, in order of key digest. They are kept as bytes, and become objects when this is first asked for: a million
   * of them take seconds, and ten times the memory.
   */
  get entries(): readonly Entry[] {
    this.#entries ??= Array.from(this.rows, (row) => this.store.entry(row));
    return this.#entries;
  }

  /** The record with this key digest (32 bytes), found by halving. */
  get(keyDigest: Uint8Array): Entry | undefined {
    const row = this.rows[searchKey(this.store, this.rows, keyDigest)];
    return row === undefined ? undefined : this.store.entry(row);
  }

  /**
   * A data set of whatever `fill` adds, for readers that have their own word for a row at fault: they may catch what
   * `add` throws and go on, the row is then not in the set. Nothing is normalised.
   *
   * @param fill is given `add`, which takes a record as values in the order of the schema's fields and throws
   * `ValueError`, `EncodingError` `ENCODING_TOO_LARGE`, or {@link DatasetError} `DATASET_DUPLICATE_KEY` whose rows count
   * those added; `drop`, which takes a row that was added out again, by its number, and tells whether it was still in (its
   * key stays taken); and `find`, which tells the number of the row that has the key of these values, null for none.
   */
  static build(
    schema: Schema,
    fill: (
      add: (values: readonly Value[]) => void,
      drop: (row: number) => boolean,
      find: (values: readonly Value[]) => number | null,
    ) => void,
  ): Dataset {
    const { add, drop, find, end } = Dataset.builder(schema);
    fill(add, drop, find);
    return end();
  }

  /** @internal as {@link Dataset.build}, for records that come over time */
  static builder(schema: Schema) {
    const store = new RecordStore(schema);
    const index = new KeyIndex(store);
    const dropped = new Set<number>();
    const drop = (row: number): boolean => {
      if (row >= store.size || dropped.has(row)) return false;
      dropped.add(row);
      return true;
    };
    const find = (values: readonly Value[]): number | null => {
      const row = index.find(keyDigest(schema, values));
      return row < 0 ? null : row;
    };
    const add = (values: readonly Value[]): void => {
      const bytes = writeRecord(schema, values);
      const key = keyDigest(schema, values);
      const earlier = index.find(key);
      if (earlier >= 0) {
        const identical = !dropped.has(earlier) && store.holds(earlier, bytes);
        throwDuplicateKey(store.size, earlier, redactKey(schema, formatKey(schema, values)), identical);
      }
      index.add(store.add(bytes, key));
    };
    const end = (): Dataset => {
      const all = new Uint32Array(store.size).map((_, row) => row);
      const rows = dropped.size === 0 ? all : all.filter((row) => !dropped.has(row));
      return new Dataset(schema, store, sortByKey(store, rows));
    };
    return { add, drop, find, end };
  }

  /**
   * A data set of records given as values in the order of the schema's fields. Nothing is normalised.
   * @throws {@link DatasetError} `DATASET_ROW_INVALID` for a value that is not its field's, with the `ValueError` as its
   * cause; `DATASET_DUPLICATE_KEY` when two rows have the same key.
   */
  static fromRecords(schema: Schema, rows: Iterable<readonly Value[]>): Dataset {
    return Dataset.build(schema, (add) => forEachRow(rows, add));
  }

  /**
   * This data set with some records changed, which takes the time of the changes and little more: what stays is neither
   * copied nor hashed again. This one stays as it is. Both share their memory, until more than half of it is of records that
   * the new one lacks. One that is on disk is copied into memory first.
   *
   * @throws {@link DatasetError} `DATASET_ROW_INVALID` and `DATASET_DUPLICATE_KEY` as {@link Dataset.fromRecords} does, of the
   * records given; `DATASET_KEY_UNKNOWN`; `DATASET_NOT_PLAIN`
   * @example
   * ```ts
   * import { Dataset, defineSchema } from 'concordat';
   *
   * const schema = defineSchema({
   *   name: 'accounts',
   *   version: 1,
   *   absence: 'abstain',
   *   key: ['account'],
   *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
   * });
   * const monday = Dataset.fromRecords(schema, [
   *   [1n, 1250n],
   *   [2n, 700n],
   * ]);
   * const tuesday = monday.update({ records: [[2n, 900n], [3n, 5n]] });
   * console.log(monday.size, tuesday.size); // 2 3
   * ```
   */
  update({ records = [], removed = [] }: DatasetChanges): Dataset {
    const { schema, store } = expectPlain(this);
    if (!(store instanceof RecordStore))
      return Dataset.sorted(schema, RecordStore.of(schema, store, this.rows)).update({ records, removed });
    const rows = this.rows.slice();
    const isRemoved = new Uint8Array(rows.length);
    for (const [place, key] of [...removed].entries()) {
      const held = searchKey(store, this.rows, key);
      if (held < 0) throwKeyUnknown(place);
      isRemoved[held] = 1;
    }
    const changes = Dataset.fromRecords(schema, records);
    /** Rows that were not there, with the places before which they stand; both in order. */
    const [added, before]: number[][] = [[], []];
    for (const row of changes.rows) {
      const key = changes.store.digestsAround(row).keyDigests.subarray(DIGEST * row, DIGEST * (row + 1));
      const held = searchKey(store, this.rows, key);
      const bytes = changes.store.bytes(row);
      if (held < 0) {
        added!.push(store.add(bytes, key));
        before!.push(-1 - held);
      } else {
        isRemoved[held] = 0;
        if (!store.holds(rows[held]!, bytes)) rows[held] = store.add(bytes, key);
      }
    }
    return Dataset.#compacted(schema, store, mergeRows(rows, isRemoved, added!, before!));
  }

  /** @internal A data set of all rows of a store, which has every key once and in order. */
  static sorted(schema: Schema, store: RecordStorage): Dataset {
    const rows = new Uint32Array(store.size);
    for (let row = 0; row < rows.length; row++) rows[row] = row;
    return new Dataset(schema, store, rows);
  }

  /** @internal A data set of rows whose digests are tags, in the order of these. */
  static withOprfOutputs(store: RecordStorage, rows: Uint32Array, tagging: OprfOrigin): Dataset {
    return new Dataset(tagging.plain.schema, store, rows, tagging);
  }

  /** @internal A data set of records as they are, whatever their digests say: a liar's. */
  static unchecked(schema: Schema, entries: readonly Entry[]): Dataset {
    const store = new RecordStore(schema);
    for (const entry of entries) store.addUnchecked(entry);
    return new Dataset(schema, store, sortByKey(store, Uint32Array.from(entries.keys())));
  }

  /** A data set of these rows, in a store of its own where most of the other one would be kept in vain. */
  static #compacted(schema: Schema, store: RecordStore, rows: Uint32Array): Dataset {
    if (store.size <= 2 * rows.length + SPARE_ROWS) return new Dataset(schema, store, rows);
    return Dataset.sorted(schema, RecordStore.of(schema, store, rows));
  }

  /**
   * A data set of objects with a property for each field; a property that is missing or undefined counts as null, and
   * one that is no field is ignored. Text is normalised and parsed as a table's cell is (`readValue`). Otherwise a bigint
   * is the value itself (a decimal's in units of its last digit), and a safe integer of type number is accepted for any
   * integer, date and timestamp; a decimal as a number is refused, since 12 could mean 12.00 or 0.12.
   * @throws {@link DatasetError} as {@link Dataset.fromRecords} does
   */
  static fromObjects(schema: Schema, rows: Iterable<Readonly<Record<string, unknown>>>): Dataset {
    const property = (row: Readonly<Record<string, unknown>>, field: Field): unknown => {
      if (typeof row !== 'object' || row === null)
        return valueError(field.name, `is missing: the row is ${row}`);
      return Object.hasOwn(row, field.name) ? row[field.name] : null;
    };
    return Dataset.build(schema, (add) =>
      forEachRow(rows, (row) => add(schema.fields.map((field) => readProperty(field, property(row, field))))),
    );
  }
}

/** The data set, unless it is tagged. @throws {@link DatasetError} `DATASET_NOT_PLAIN` */
export function expectPlain(dataset: Dataset): Dataset {
  if (!dataset.oprf) return dataset;
  throw new ConcordatError<DatasetError>(
    { code: 'DATASET_NOT_PLAIN' },
    'the data set is tagged: take `tagging.plain`, and tag what comes of it',
  );
}

/** Rows without those that are gone, and with others before these places. */
function mergeRows(
  rows: Uint32Array,
  isRemoved: Uint8Array,
  added: readonly number[],
  before: readonly number[],
): Uint32Array {
  const out = new Uint32Array(rows.length + added.length);
  let [end, next] = [0, 0];
  for (let place = 0; place <= rows.length; place++) {
    for (; before[next] === place; next++) out[end++] = added[next]!;
    if (place < rows.length && isRemoved[place] === 0) out[end++] = rows[place]!;
  }
  return out.slice(0, end);
}

function throwKeyUnknown(place: number): never {
  throw new ConcordatError<DatasetError>(
    { code: 'DATASET_KEY_UNKNOWN', place },
    `no record has key digest ${place} of those to be removed`,
  );
}

/** Adds every row, and tells what is wrong with one by its number. */
function forEachRow<R>(rows: Iterable<R>, add: (row: R) => void): void {
  let row = 0;
  for (const each of rows) {
    try {
      add(each);
    } catch (error) {
      if (!isConcordatError(error) || error.code === 'DATASET_DUPLICATE_KEY') throw error;
      const detail = { code: 'DATASET_ROW_INVALID', row, reason: error.message } as const;
      throw new ConcordatError<DatasetError>(detail, `row ${row}: ${error.message}`, { cause: error });
    }
    row++;
  }
}

function throwDuplicateKey(row: number, earlier: number, key: string, identical: boolean): never {
  throw new ConcordatError<DatasetError>(
    { code: 'DATASET_DUPLICATE_KEY', row, earlier, key, identical },
    `row ${row}: row ${earlier} has the key ${JSON.stringify(key)} too`,
  );
}

function readProperty(field: Field, property: unknown): Value {
  switch (typeof property) {
    case 'string':
      return readValue(field, property);
    case 'undefined':
      return null;
    case 'number':
      if (field.type === 'decimal')
        return valueError(field.name, 'is a number: give a decimal as text or bigint');
      if (!Number.isInteger(property)) return valueError(field.name, `is ${property}, not a whole number`);
      if (!Number.isSafeInteger(property))
        return valueError(
          field.name,
          'is a number above 2^53, which is not exact: give it as text or bigint',
        );
      return BigInt(property);
    case 'bigint':
    case 'boolean':
      return property;
    default:
      if (property === null) return null;
      // A Date has a time zone of its own, in which it may be another day.
      return valueError(
        field.name,
        `is of type ${Object.prototype.toString.call(property).slice(8, -1)}: give it as text`,
      );
  }
}
