/** The public types of a bank's corrections. */

import type { Row, RowKey } from '../data/schema/row.js';
import type { Schema } from '../data/schema/schema.js';

/**
 * A change to one key of a bank's own table, after which the bank agrees with the result. It is an entry of
 * `corrections`, which a program may apply, or of `overwrites`, which a person must approve. Testing `type`
 * narrows the other members. An `insert` adds the row `agreed`. An `update` sets the fields of `agreed`, and
 * keeps the others. A `delete` removes a key that was agreed not to exist.
 *
 * **Apply it only if the table still has `offered`**, the row that the bank gave to the epoch, or no row if
 * that is null. Otherwise you would undo a later booking.
 *
 * Keys and values are those after the dialect and the schema's `normalise`, so your table may write them
 * differently. Sensitive values are not hidden.
 *
 * @category Reconciling
 * @stable
 */
export type Correction<S extends Schema = Schema> = (
  | { readonly type: 'insert'; readonly offered: null; readonly agreed: Row<S> }
  | { readonly type: 'update'; readonly offered: Row<S>; readonly agreed: Partial<Row<S>> }
  | { readonly type: 'delete'; readonly offered: Row<S>; readonly agreed: null }
) & {
  readonly key: RowKey<S>;
  /**
   * The source of the agreed values: the row's `owner`, an `authority` of each changed field, or else a `vote`.
   * Other rules and a reconcile function count as a vote.
   */
  readonly decidedBy: 'owner' | 'authority' | 'vote';
  /**
   * The verdict of the earlier epochs.
   * - `behind`: the bank still holds what was sealed, and those who decide have moved on.
   * - `own`: the bank has itself changed, added or deleted the row.
   * - `unknown`: the earlier epochs do not tell, as in a dry run or a table's first epoch.
   *
   * It is also `unknown` in these cases:
   * - The bank has differed since its first result of the table, as after a new schema, joining, a lost disk or a
   *   damaged result. That includes a bank that started with only its own rows.
   * - The result was stored by a release that kept no standings.
   * - The row has no owner, and the bank missed an epoch, or could not read its row then, and has no result that
   *   shows its value as sealed in that epoch. That includes epochs that a recovery skipped, and any gap of more
   *   than 14 epochs.
   * - Nothing shows who held the sealed value, as is usual for a computed value, within a tolerance, and where
   *   banks may abstain.
   * - The bank has changed its value, and a result that may have sealed the new one is pruned, damaged or missing.
   * - A vote decides, and the bank took a sealed value without being `behind`, as from its first result.
   */
  readonly standing: 'behind' | 'own' | 'unknown';
  /**
   * The epoch since which the bank is known to have differed with one of these values, or null in a dry run.
   * If the bank is `behind`, it is the earliest such epoch. It never reaches back over an epoch in which the
   * bank does not know its own row.
   */
  readonly since: number | null;
  /**
   * The fields in which this entry would replace what the bank has entered by itself. They include the key's
   * fields if the bank has added or deleted the row. There are none unless the standing is `own`.
   */
  readonly ownFields: readonly string[];
  /**
   * The reason why this is an overwrite, or null in `corrections`. It is the first of these that applies:
   * - `outdated`: the bank has a later result.
   * - `many-deletes`: the deletes exceed half of the owner's rows, or both 100 and a tenth of them, so an export
   *   may have been cut short. Rows without an owner count together. The second limit also holds for each
   *   partition.
   * - `pending`: it is a delete, and the owner has more changes than this epoch carries, or the bank's copy of
   *   its rows differs in more keys than a result describes.
   * - `filter`: it is an insert or a delete, and a filter may only hide the row: `where` in the dialect,
   *   `data.where` or `data.asOf`.
   * - `spelling`: the bank would not read the agreed row back as it is, because of Unicode's normal form,
   *   `normalise`, `nulls`, its length or the character U+0000. Or the owner has only respelled the key.
   * - `older-date`: the date of a `latest` rule would fall, as after a restore.
   * - `no-master-table`: it is a delete, and without `masterTable` the row may only have aged out of an export.
   * - `vote`: neither the row's owner nor an authority of each changed field holds the agreed values. An
   *   authority never decides whether a row exists.
   * - `standing`: the bank is not `behind`, and nothing else holds it back.
   *
   * Later versions may add reasons.
   */
  readonly heldBack:
    | 'outdated'
    | 'many-deletes'
    | 'pending'
    | 'filter'
    | 'spelling'
    | 'older-date'
    | 'no-master-table'
    | 'vote'
    | 'standing'
    | null;
};

/** A reason why an entry is an overwrite. */
export type HoldReason = NonNullable<Correction['heldBack']>;

/**
 * The numbers of a bank's own breaks that have no {@link Correction}, by their cause.
 *
 * @category Running a bank
 * @experimental
 */
export interface UncorrectedBreaks {
  /** Nothing was decided against the bank, or it only spells a key without an owner differently. */
  readonly undecided: number;
  /**
   * The bank was outvoted, but another field of the row is unresolved. Half a correction would mix two records,
   * for which the bank would then vote.
   */
  readonly partialRow: number;
  /** The others leave the field empty under `"empty": "abstain"`, which erases no value. */
  readonly abstention: number;
  /** Banks that were left out, or whose version was unreadable or withheld, could have tied or won. */
  readonly possibleTie: number;
  /** The bank could not read its own row. */
  readonly unreadable: number;
}
