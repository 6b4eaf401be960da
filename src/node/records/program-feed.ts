/** The feed behind `bank.apply`: it checks the changes that a program gives, and passes them on. */

import { isDate } from 'node:util/types';
import { numberingRows, rowValues } from '../../data/records/row-loader.js';
import {
  type UnreadableRowLimit,
  unreadableObject,
  withAdvice,
} from '../../data/records/unreadable-objects.js';
import { isRowObject, type KeyInput, type RowInput, readField } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema-types.js';
import type { Value } from '../../data/schema/value.js';
import { isIterable } from '../../errors/argument.js';
import type { ConcordatError } from '../../errors/error.js';
import { throwUsageError } from '../../system/errors.js';
import { wallTime } from '../../system/time.js';
import type { Feed, FeedChange, FeedSink } from './feed.js';

/**
 * One change to a bank's table, for {@link BankHandle.apply}.
 *
 * @category Running a bank
 * @stable
 */
export type TableChange<S extends Schema = Schema> = (
  | {
      /** The whole row that is new, or that replaces the one with its key. */
      readonly upsert: RowInput<S>;
    }
  | {
      /** The key of the row to remove. Other properties are ignored, and the row need not exist. */
      readonly remove: KeyInput<S>;
    }
) & {
  /** The time at which the source committed the change. The default is the watermark of the call. */
  readonly at?: Date | undefined;
};

const isTime = (time: unknown): time is Date => isDate(time) && !Number.isNaN(time.getTime());

/**
 * A feed whose changes the program pushes. It outlives the node's sessions. Changes between two sessions are
 * dropped, because each session begins with a whole read.
 */
export class ProgramFeed implements Feed {
  #sink: FeedSink | null = null;
  #watermark: number | null = null;

  /**
   * @param listed the program's schemas. Rows may have the fields of all, because a program cannot know when
   * the manifest changes.
   */
  constructor(private readonly listed?: readonly Schema[]) {}

  follow(sink: FeedSink, signal: AbortSignal): Promise<void> {
    this.#sink = sink;
    if (this.#watermark !== null) sink.push([], this.#watermark);
    return new Promise((resolve) =>
      signal.addEventListener('abort', () => {
        if (this.#sink === sink) this.#sink = null;
        resolve();
      }),
    );
  }

  /** @throws `USAGE_INVALID`, `DATASET_ROW_INVALID`, or the error of the iterable */
  apply(schema: Schema, changes: Iterable<TableChange>, watermark: Date, limit?: UnreadableRowLimit): void {
    try {
      if (!isTime(watermark)) throwUsageError('the watermark must be a valid Date');
      if (!isIterable(changes)) throwUsageError('the changes must be an array or another iterable');
      const time = watermark.getTime();
      const valuesOf = rowValues(schema, { listed: this.listed });
      const readRow = (row: unknown) => readUpsert(schema, row, valuesOf, limit);
      const checked: FeedChange[] = [];
      const add = numberingRows((change: TableChange) =>
        checked.push(checkChange(schema, change, time, readRow)),
      );
      for (const change of changes) add(change);
      this.#sink?.push(checked, time);
      this.#watermark = Math.min(time, wallTime());
    } catch (error) {
      // The program may go on after the error, and the bank would then vote without the refused changes.
      this.#sink?.reset();
      throw error;
    }
  }
}

type UpsertedRow = Pick<FeedChange, 'values' | 'unreadable'>;

/** Checks a new row. The table that receives it counts the unreadable ones, because a later change may correct one. */
function readUpsert(
  schema: Schema,
  row: unknown,
  valuesOf: (row: unknown) => Value[],
  limit?: UnreadableRowLimit,
): UpsertedRow {
  try {
    return { values: valuesOf(row) };
  } catch (error) {
    const found = limit && unreadableObject(schema, row, error);
    if (!found) throw error;
    if (limit.rows === 0) throw withAdvice(error as ConcordatError, limit.adviceFor(1));
    return { values: found.values, unreadable: { ...found, file: 'apply', line: null } };
  }
}

function checkChange(
  schema: Schema,
  change: TableChange,
  watermark: number,
  readRow: (row: unknown) => UpsertedRow,
): FeedChange {
  const { upsert, remove, at, ...others }: Record<string, unknown> = isRowObject(change) ? change : {};
  if ((upsert === undefined) === (remove === undefined) || Object.keys(others).length > 0) {
    throwUsageError('a change must have either "upsert" or "remove", and may have "at"');
  }
  if (at !== undefined && !isTime(at)) throwUsageError('"at" must be a valid Date');
  const time = at?.getTime() ?? watermark;
  if (upsert !== undefined) return { at: time, ...readRow(upsert), isRemoved: false };
  if (!isRowObject(remove)) return throwUsageError('"remove" must be an object with the fields of the key');
  const values = schema.fields.map((field, i) =>
    schema.keyIndexes.includes(i) ? readField(field, remove) : null,
  );
  return { at: time, values, isRemoved: true };
}
