/** The public types of bilateral matching in `openBank`. */

import type { ManifestDocument } from '../../consortium/manifest/documents.js';
import type { Row } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema-types.js';
import type { MatchBreakKind } from '../core/book/types.js';
import type { MatchVerdict } from '../core/book/verdict.js';
import type { PairResultDocument } from '../core/pair/document.js';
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
  /** The counterparty, the pair's period and the match's place in it, as in `south/3/0`. A withdrawal names it so. */
  readonly id: string;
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
  /** The day on which this bank first saw the oldest of the rows, as `yyyy-mm-dd`. */
  readonly since: string;
}

/**
 * The outcome of one reading of a bank's rows. `JSON.stringify` accepts it. Sensitive values are not redacted.
 * The rows are this bank's own record, and are not checked against the signatures when they are read: a receipt proves one.
 *
 * @category Running a bank
 * @experimental
 */
export interface PeriodResult<S extends Schema = Schema> {
  /** The number of the reading, from 1. Pass it as `after` to resume with the next one. */
  readonly period: number;
  /** The verdict on this bank's book. It says nothing of the counterparties' own balances, which nodes do not exchange. */
  readonly verdict: MatchVerdict;
  /** The results that were co-signed since the reading before, for `verifyPairResult`. A restart dissolves all earlier matches of its pair. */
  readonly results: readonly PairResultDocument[];
  /** The manifest in force, for `verifyPairResult` and `verifyMatchReceipt`. A late result may name its predecessor. */
  readonly manifest: ManifestDocument;
  /** The names of the banks with which a result reflects this reading. */
  readonly confirmed: readonly string[];
  /** The other banks. If one answers later, the next reading has that result. */
  readonly unconfirmed: readonly {
    /** The name of the bank. */
    readonly counterparty: string;
    /** A code such as `PAIR_NO_ANSWER`. */
    readonly reason: string;
  }[];
  /** The new matches of those results. */
  readonly matches: readonly PeriodMatch<S>[];
  /** The matches that those results have withdrawn. Apply them after `matches`, of which they may name one. */
  readonly withdrawals: readonly (Pick<PeriodMatch<S>, 'id' | 'counterparty' | 'theirs'> & {
    /** The shared fields of this bank's rows, as they were matched. */
    readonly ours: readonly Partial<Row<S>>[];
    /** The banks that asked for the withdrawal. */
    readonly by: 'us' | 'them' | 'both';
  })[];
  /** The open rows that wait for people to confirm their match. */
  readonly proposals: readonly Omit<PeriodBreak<S>, 'kind' | 'since'>[];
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
   * Requests a reading, and returns its number without waiting for it. `records` must then return all live rows: one that
   * is absent is cancelled. A pair matches once both of its banks have read. A request does not survive a restart.
   * @throws `BANK_CLOSED`
   */
  request(options?: { readonly signal?: AbortSignal | undefined }): Promise<number>;
  /**
   * Lets the bank take in rows that it has held back, because they would cancel many others.
   * @param digest the `digest` of the error `EXPORT_UNCONFIRMED`, which `onError` receives
   * @throws `BANK_CLOSED`, `OUTPUT_FAILED`
   */
  confirm(digest: string): Promise<void>;
  /**
   * Yields the readings in order, and waits for further ones, as `results` does for epochs.
   * @throws `RESULT_PRUNED` if `keepResults` has removed a period after `after`; `INPUT_UNREADABLE`
   */
  results(options?: {
    readonly after?: number | undefined;
    readonly signal?: AbortSignal | undefined;
  }): AsyncGenerator<PeriodResult<S>, void>;
  /**
   * Returns a proof that both parties matched the rows of one match, for `verifyMatchReceipt`. It shows their shared
   * fields, and no other row. It does not show that the match still stands.
   * @param options `match` is the `number` of one of the period's `matches`
   * @throws `RESULT_UNAVAILABLE` if the bank has no such period; `USAGE_INVALID` if that has no such match
   */
  receipt(options: { readonly period: number; readonly match: number }): Promise<MatchReceiptDocument>;
}
