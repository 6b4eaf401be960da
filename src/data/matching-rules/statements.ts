/** The facts about bank statements that a reader passes to a book. Days count from 1970-01-01. */

/** A booked balance of one account. */
export interface ClosingBalance {
  readonly account: string;
  readonly currency: string;
  readonly amount: bigint;
}

/**
 * A bank statement or intraday report with booked balances, over all its pages and without its entries. A reader gives
 * the account and the balances as the file has them, and `readBook` converts them as it converts the rows.
 */
export interface BankStatementHead extends Pick<ClosingBalance, 'account' | 'currency'> {
  /** The line of its opening balance. */
  readonly line: number;
  /** The sequence number, or 0 if there is none. A report has none, because people rarely fetch all reports. */
  readonly number: number;
  /** The format, if it has numbers. A bank may number each format in its own way. */
  readonly format?: string | undefined;
  /** The period: from the earliest booking day of an entry to the date of the closing balance. */
  readonly firstDay: bigint;
  readonly day: bigint;
  readonly opening: bigint;
  readonly closing: bigint;
  readonly isReport: boolean;
  /** Whether conditions have left out entries, so that the rows do not lead to the closing balance. */
  readonly isFiltered?: boolean;
}
