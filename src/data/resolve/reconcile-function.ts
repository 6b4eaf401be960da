/**
 * The reconcile function: a consortium's own, possibly expensive function of all banks' disputed records.
 * This file has its public types. `protocol/model/outcome/function-call.ts` calls it, and
 * `protocol/steps/resolve/function-certifier.ts` certifies its output.
 */

import type { KeyInput, Row, RowInput, RowKey } from '../schema/row.js';
import type { Schema } from '../schema/schema-types.js';

/**
 * A function that decides disputed keys in place of the schema's rules. A key is disputed if it is agreed to
 * exist, and no version of its record has enough support to win.
 *
 * A quorum of banks and up to max(f, 1) more each call it at most once in an epoch, after the seal, and only
 * if a key is disputed. Its output becomes part of the result once a quorum has signed it. Otherwise the
 * disputed keys stay unresolved, and the next epoch tries again. It may be slow and may read other systems,
 * but it must give equal outputs for equal inputs. A dry run calls it once for all banks, and so cannot check
 * that; `createTestConsortium` calls it at each.
 *
 * Nothing constrains the values that it chooses. The function itself must make sure that f Byzantine banks
 * cannot sway it.
 *
 * If messages are late or more than f calls fail, only some honest banks may get the output. The others show
 * the disputed keys as unresolved, so no two honest banks hold different values for a field.
 *
 * @category The reconcile function
 * @stable
 */
export interface ReconcileFunction<S extends Schema = Schema> {
  /** The name under which the manifest lists the function: up to 64 letters, digits, `_`, `.` and `-`. */
  readonly name: string;
  /** The version that the manifest lists, from 1. Raise it whenever an output may change. */
  readonly version: number;
  /**
   * The time limit in milliseconds for the manifest that a dry run or a test consortium creates; ten minutes
   * by default. A real bank follows its manifest.
   */
  readonly timeLimitMs?: number | undefined;
  /**
   * Returns at most one decision for each disputed key. The schema's rules decide the keys that it leaves
   * out. The whole call fails if it throws, exceeds its time limit, or returns an invalid row, another key,
   * or more than 16 MiB.
   */
  readonly run: (
    input: ReconcileInput<S>,
  ) => Iterable<KeyResolution<S>> | PromiseLike<Iterable<KeyResolution<S>>>;
}

/**
 * The argument of a {@link ReconcileFunction}. Apart from `signal` it is the same at every bank.
 *
 * @category The reconcile function
 * @stable
 */
export interface ReconcileInput<S extends Schema = Schema> {
  /** The schema of the rows. */
  readonly schema: S;
  /** The number of the epoch. */
  readonly epoch: number;
  /** The fault tolerance f: at most this many of the banks are Byzantine. */
  readonly faults: number;
  /**
   * For each bank whose data is in the epoch, in the manifest's order, its opened records on the disputed
   * keys, in key order.
   */
  readonly datasets: readonly { readonly bank: string; readonly records: readonly Row<S>[] }[];
  /** The same records, grouped by key. */
  readonly disputes: readonly DisputedKey<S>[];
  /**
   * The rows that the epoch has agreed without the function. They are read on demand, and only until the call
   * ends.
   */
  readonly agreed: Iterable<Row<S>> & {
    /**
     * Returns the agreed row with this key, or undefined if there is none. Spell the key as the table does:
     * its texts are not normalised.
     */
    get(key: KeyInput<S>): Row<S> | undefined;
  };
  /**
   * Aborts when the output is no longer needed: the time is over, other banks have certified theirs, or the
   * bank closes.
   */
  readonly signal: AbortSignal;
}

/**
 * A disputed key, with the versions of its record that were opened.
 *
 * @category The reconcile function
 * @stable
 */
export interface DisputedKey<S extends Schema = Schema> {
  /** The key fields. */
  readonly key: RowKey<S>;
  /** The opened versions by descending support, each with the names of the banks that hold it. */
  readonly versions: readonly { readonly row: Row<S>; readonly banks: readonly string[] }[];
  /**
   * For each field, one value for each bank of `versions`, without nulls, in ascending order. Decimals are
   * ordered as numbers, and the values of an enum as the schema declares them.
   */
  readonly sorted: { readonly [Name in keyof Row<S>]: readonly NonNullable<Row<S>[Name]>[] };
  /** The banks that hold the key in a version that was not opened. Their values are unknown. */
  readonly withheld: readonly string[];
}

/**
 * The decision of a {@link ReconcileFunction} on one disputed key.
 *
 * @category The reconcile function
 * @stable
 */
export type KeyResolution<S extends Schema = Schema> =
  /**
   * The key has this row. The schema's rules decide the fields that it leaves out. Texts are not normalised
   * again.
   */
  | { readonly row: KeyInput<S> & SomeFields<S> }
  /**
   * The key stays unresolved. The reason is part of the output, so it must be the same at every bank; breaks
   * show its first 200 characters. An `error` stays at this bank, and reaches its `onError`.
   */
  | { readonly key: KeyInput<S>; readonly unresolved: string; readonly error?: unknown };

/** Values by field name. A field that is missing or undefined is left to the schema's rules. */
export type SomeFields<S extends Schema> = { [Name in keyof RowInput<S>]?: RowInput<S>[Name] | undefined };
