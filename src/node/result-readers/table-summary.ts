import type { NotCompared } from '../../protocol/model/outcome/not-compared.js';
import type { KeyCounts } from '../../report/model/report.js';

/**
 * The verdict on an epoch of a whole partitioned table, as one bank sees it. `isClean`, `keys`, `differences`
 * and `notCompared` mean what they do in `concordat reconcile --for BANK --json`.
 *
 * @category Temporal
 * @experimental
 */
export interface TableSummary {
  /**
   * Whether the table has no break, everything was compared, and this bank has computed the result of every
   * partition.
   */
  readonly isClean: boolean;
  /** The number of keys in each class, as the seals state them. */
  readonly keys: KeyCounts;
  /**
   * The totals of the rows and the breaks, without the partitions in `incomplete`. Of those in `fetched`,
   * only the rows are counted. The totals quote no key and no value.
   */
  readonly differences: {
    /** The number of rows in the table. */
    readonly rows: number;
    /** The number of breaks. A key has one for each field that differs. */
    readonly breaks: number;
    /** The number of keys with a break of any kind. */
    readonly keys: number;
    /** The number of keys for which no rule decided some field, or the whole record. */
    readonly unresolved: number;
    /** The number of keys that too few banks hold. */
    readonly unvouched: number;
    /** The number of keys on which some bank differs from a decision. */
    readonly divergent: number;
    /**
     * For each field, the numbers of keys with an undecided and a decided break. A `field` of null means
     * whole records.
     */
    readonly byField: readonly {
      readonly field: string | null;
      readonly open: number;
      readonly decided: number;
    }[];
    /**
     * For each bank that differs from a decision, the number of such keys in all and in each field, most keys
     * first.
     */
    readonly byBank: readonly {
      readonly bank: string;
      readonly keys: number;
      readonly fields: readonly { readonly name: string; readonly keys: number }[];
    }[];
  };
  /**
   * The records that were not compared. An entry with a `partition` covers only that, even if it says `all`.
   */
  readonly notCompared: readonly (NotCompared & { readonly partition?: number })[];
  /**
   * The partitions of which this bank has the seal but not the sealed result, usually because it was late.
   */
  readonly incomplete: readonly number[];
  /** The partitions whose rows this bank has fetched from other banks. Their breaks are unknown. */
  readonly fetched: readonly number[];
  /** The partitions that were sealed without this bank's records, so that those were not compared. */
  readonly leftOut: readonly number[];
  /**
   * The partitions whose export dates from before the previous cut, although that of another partition is
   * newer.
   */
  readonly notRewritten: readonly number[];
}
