/** A reader's account of one row of which it could read only the key. */

import { unlessRefused } from '../../errors/error.js';
import { placeholderOf } from '../schema/placeholder.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';

/** The number of UTF-16 units of a bad cell that are kept for display. */
export const MAX_CELL_SHOWN = 200;

/** A cell that is invalid for its field. */
export interface BadCell {
  /** The trimmed header of its column. */
  readonly column: string;
  /** The text of the cell, truncated to 200 characters. */
  readonly cell: string;
  /** A human-readable reason. */
  readonly reason: string;
}

/** The place of an unreadable row, and its first invalid cell. No member has a sensitive value. */
export interface RowFault extends BadCell {
  /** The name of the source, or null for a program's rows. */
  readonly file: string | null;
  /** The line, or the number of a program's row from 0. It is null for a change that a feed has delivered. */
  readonly line: number | null;
  /** The other invalid cells. */
  readonly more: readonly BadCell[];
}

/** A row with an invalid value, and a valid key that no other row has. */
export interface UnreadableRecord extends RowFault {
  /** The values of the key, in schema order, with null for all other fields. */
  readonly values: readonly Value[];
}

/** Returns whether the key of a row leaves room for a placeholder. */
export const fitsPlaceholder = (schema: Schema, values: readonly Value[]): boolean =>
  unlessRefused(() => placeholderOf(schema, values, 0)) !== null;
