/** The public types of bilateral matching in `openBank`. */

import type { ManifestDocument } from '../../consortium/manifest/documents.js';
import type { Row } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema-types.js';
import type { MatchBreakKind } from '../core/open-items.js';
import type { PeriodSealDocument } from '../core/period/seal.js';
import type { MatchReceiptDocument } from '../core/receipt.js';
import type { MatchKind } from '../core/types.js';

/**
 * The rows of this bank and of one counterparty in a match or a break.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodRows<S extends Schema = Schema> {
  /** The name of the other party. */
  readonly counterparty: string;
  /** This bank's rows. */
  readonly ours: readonly Row<S>[];
  /** The shared fields of the counterparty's rows, mirrored to the form in which this bank would book them. */
  readonly theirs: readonly Partial<Row<S>>[];
}

/**
 * Rows that a period has reconciled.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodMatch<S extends Schema = Schema> extends PeriodRows<S> {
  /** The number of the match in this bank's result, from 1, as in `matched.csv`. A receipt is requested by it. */
  readonly number: number;
  /** The way in which the rows were matched. It is never `with-differences`, which is a break. */
  readonly kind: MatchKind;
  /** The name of the pass that matched them. */
  readonly pass: string;
}

/**
 * Rows that need attention after a period.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodBreak<S extends Schema = Schema> extends PeriodRows<S> {
  /** The reason why the rows need attention. */
  readonly kind: MatchBreakKind;
  /** The names of the fields that differ by more than the rules allow. */
  readonly differences: readonly string[];
  /** The period in which this bank first saw the oldest of the rows. */
  readonly since: number;
}

/**
 * A period of bilateral matching as one bank has it. `JSON.stringify` accepts it. Sensitive values are not redacted.
 * The rows are this bank's own record, and are not checked against the seal when they are read: a receipt proves one.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodResult<S extends Schema = Schema> {
  /** The number of the period, from 1. Pass it as `after` to resume with the next one. */
  readonly period: number;
  /** The contents of `seal.json`, for `verifyPeriodSeal`. It may be null if no pair of this bank was confirmed. */
  readonly seal: PeriodSealDocument | null;
  /** The manifest, for `verifyPeriodSeal` and `verifyMatchReceipt`. */
  readonly manifest: ManifestDocument;
  /** The names of the banks whose result with this one has effect. */
  readonly confirmed: readonly string[];
  /** The other banks. The rows with them stay open. */
  readonly unconfirmed: readonly {
    /** The name of the bank. */
    readonly counterparty: string;
    /** `sat-out`, `counterparty-sat-out`, `incomplete`, `not-sealed`, or the code with which the pair failed. */
    readonly reason: string;
  }[];
  /** The matches of this period. A row is in no later match, unless a manual match of it is reversed. */
  readonly matches: readonly PeriodMatch<S>[];
  /** All breaks that are open after this period, including those of earlier ones. */
  readonly breaks: readonly PeriodBreak<S>[];
}

/**
 * The calls of a bank whose schema has `matching`. With any other schema they fail with `USAGE_INVALID`.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodCalls<S extends Schema = Schema> {
  /**
   * Requests the next period, and returns its number without waiting for it. The banks read their rows once f + 1 of
   * them have asked. While a period runs, the request is for that one. A request does not survive a restart.
   * @throws `BANK_CLOSED`
   */
  request(options?: { readonly signal?: AbortSignal | undefined }): Promise<number>;
  /**
   * Yields the periods in order, and waits for further ones, as `results` does for epochs. It leaves out only periods
   * that the bank missed entirely, in which none of its rows was matched.
   * @throws `RESULT_PRUNED` if `keepResults` has removed a period after `after`; `INPUT_UNREADABLE`
   */
  results(options?: {
    readonly after?: number | undefined;
    readonly signal?: AbortSignal | undefined;
  }): AsyncGenerator<PeriodResult<S>, void>;
  /**
   * Returns a proof that both parties matched the rows of one match, for `verifyMatchReceipt`. It shows their shared
   * fields, and no other row.
   * @param options `match` is the `number` of one of the period's `matches`
   * @throws `RESULT_UNAVAILABLE` if the bank has no such period; `USAGE_INVALID` if that has no such match
   */
  receipt(options: { readonly period: number; readonly match: number }): Promise<MatchReceiptDocument>;
}
