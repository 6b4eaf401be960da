/** The facts about bank statements that a reader passes to a book. Days count from 1970-01-01. */

/** A bank statement over all its pages, without its entries. */
export interface BankStatementHead {
  readonly account: string;
  readonly currency: string;
  /** The statement's sequence number, or else its identifier. Other statements may have the same. */
  readonly name: string;
  /** The date of the closing balance, if the file gives it. */
  readonly day: bigint | null;
  /** The balances in the reader's unit, or null if a report or a notification does not state them. */
  readonly opening: bigint | null;
  readonly closing: bigint | null;
  /** The total of the entries of each booking day, in the same unit. */
  readonly totals: ReadonlyMap<bigint, bigint>;
  /** Whether it is an intraday report or a notification, which the day's statement repeats. */
  readonly isReport: boolean;
}

/** An entry of a bank statement. */
export interface BankStatementEntry {
  /** The index of its page among those of the file. */
  readonly statement: number;
  readonly booked: bigint;
  /** A text that is the same in each report of the entry. Other entries may have it too. */
  readonly text: string;
  /** Whether that text has a reference that the bank has given to the entry. */
  readonly hasReference: boolean;
}

/** The last closing balance of one account in an export, in the unit and with the sign of the rules' amount. */
export interface ClosingBalance {
  readonly account: string;
  readonly currency: string;
  readonly amount: bigint;
  readonly day?: bigint | null | undefined;
  /** Whether the balance is that of an intraday report. */
  readonly isReport?: boolean;
  /** The opening balance of the account's first statement there, with the day on which that statement closes. */
  readonly opening?: { readonly amount: bigint; readonly day: bigint | null } | undefined;
}
