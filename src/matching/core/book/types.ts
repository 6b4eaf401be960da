/** The inputs and the views of a `Book`. Days count from 1970-01-01, and rows are in the bank's own orientation. */

import { ConcordatError } from '../../../crypto/encoding/error.js';
import type { BankStatementHead, ClosingBalance } from '../../../data/matching-rules/statements.js';
import type {
  Account,
  BookRow,
  IndexedProposal,
  ManualMatch,
  MatchKind,
  MatchName,
  SharedRow,
} from '../types.js';

/** The reasons why a book does not take in an export. It is then unchanged. */
export type BookError =
  /** The export contradicts itself or the book, or the store is another bank's. */
  | { readonly code: 'BOOK_INVALID'; readonly reason: string }
  /** The export may be incomplete or replace what it should not, so an operator must confirm its `digest`. */
  | { readonly code: 'EXPORT_UNCONFIRMED'; readonly reason: string; readonly digest: string };

export function bookError(reason: string): never {
  throw new ConcordatError<BookError>({ code: 'BOOK_INVALID', reason }, reason);
}

/** A row without the id by which a book knows it. */
export type UnnamedRow = Omit<BookRow, 'id'>;

/** A row of an export. */
export interface ExportRow extends UnnamedRow {
  readonly id: string | null;
  /** For an entry of a bank statement, its index in the export's `statements`. */
  readonly page?: number | undefined;
  /** Whether the export marks the row as cancelled. */
  readonly isCancelled?: boolean | undefined;
}

/** A bank's rows as it has exported them, with its declaration of what they are. */
export interface BookExport {
  /** `full`: all live rows, so that a known row that is absent is cancelled. `additions`: new and amended rows. */
  readonly kind: 'full' | 'additions';
  readonly rows: readonly ExportRow[];
  /** The ids of the rows that the source shows, but marks as cancelled or excludes with `where`. */
  readonly excludedIds?: ReadonlySet<string>;
  /** A digest of the source. Additions from a table with a digest that was already imported are skipped. */
  readonly digest: string;
  readonly isConfirmed?: boolean | undefined;
  /** Set if the book will take no other export. Rows then need no lasting ids, which saves time and memory. */
  readonly isStateless?: boolean | undefined;
  /** The closing balances that an operator gives for accounts of the book. */
  readonly balances?: readonly ClosingBalance[];
  /**
   * The statement of each page, if the source has bank statements. The pages of one share an object. A page without booked
   * balances has null, and its rows wait outside the book until a statement has them.
   */
  readonly statements?: readonly (BankStatementHead | null)[] | undefined;
  /** The day of the reading. */
  readonly day: number;
}

/** The numbers of rows that an export has changed. */
export interface ImportSummary {
  readonly added: number;
  readonly amended: number;
  readonly cancelled: number;
  /** Whether the export was skipped, because it had been imported before. */
  readonly isRepeat: boolean;
}

/** A known row that an export has amended or cancelled. */
export interface RowChange {
  readonly before: BookRow;
  /** The new version, or null if the row is cancelled. */
  readonly after: BookRow | null;
}

/** A place in an account's chain where statements are missing. It is a break until they arrive, or a full export has none. */
export interface StatementGap extends Account {
  /** The closing day of the statement after the gap. */
  readonly day: bigint;
  /** The total of the missing entries. */
  readonly amount: bigint;
}

/** A row in a book. */
export interface Item extends BookRow {
  /** The day on which the book first had the row. */
  readonly since: number;
  /** The row's place in the order of arrival. */
  readonly order: number;
  /** Set if a person has undone its offset, until it is amended. */
  readonly mayNotOffset?: true;
}

/** Rows of this bank and of one counterparty. */
export interface RowsOfPair {
  readonly counterparty: string;
  readonly ours: readonly BookRow[];
  readonly theirs: readonly SharedRow[];
}

/** A match of a co-signed result that no later one has withdrawn. Its rows are as they were offered. */
export interface StandingMatch extends MatchName, RowsOfPair {
  /** The days of the readings behind its result: this bank's, and the one that the counterparty stated. */
  readonly day: number;
  readonly theirDay: number;
  readonly kind: MatchKind;
  readonly pass: number | null;
}

/** Rows that are closed within one book: a booking and its reversal, or a write-off. */
export interface Clearing {
  /** The id of its first row. */
  readonly id: string;
  readonly kind: 'offset' | 'writtenOff';
  readonly counterparty: string;
  readonly day: number;
  readonly ours: readonly Item[];
}

/** A decision of the bank's people. It takes effect once for each `id`. */
export type Approval = { readonly id: string; readonly counterparty: string } & (
  | { readonly type: 'match'; readonly rows: ManualMatch }
  /** Hides a proposal with these rows. */
  | { readonly type: 'reject'; readonly rows: ManualMatch }
  /** Withdraws a match, or consents to the counterparty's withdrawal of an old one. */
  | ({ readonly type: 'unmatch' } & MatchName)
  /** A write-off has no effect unless the rows are open, and as the checker saw them. */
  | { readonly type: 'write-off'; readonly ours: readonly BookRow[] }
  /** Undoes the {@link Clearing} with this id. */
  | { readonly type: 'reopen'; readonly clearing: string }
  /** A restart is offered to the counterparty once a complete export has been imported. */
  | { readonly type: 'restart' }
);

/** Takes back the approval with this id, if it still waits for the counterparty. */
export interface Revocation {
  readonly type: 'revoke';
  readonly id: string;
}

/**
 * The reason why rows of bilateral matching need attention.
 *
 * @category Matching rows
 * @experimental
 */
export type MatchBreakKind =
  /** This bank has changed a row of a match, or has undone it, and no co-signed result has withdrawn it yet. */
  | 'withdrawing'
  /** The counterparty wants to withdraw a match that is so old that both banks must. */
  | 'withdrawal-requested'
  /** The pair's last result paired the rows, but they differ by more than the rules allow. */
  | 'with-differences'
  /** That result found several candidates, and could not choose between them. */
  | 'ambiguous'
  /** That result found no partner for the row. */
  | 'unpaired'
  /** The row has not been in a co-signed result. */
  | 'unconfirmed'
  /** The row faces a party that is not a member of the consortium. */
  | 'outside';

/** Rows that need attention. */
export interface ItemBreak extends RowsOfPair {
  readonly kind: MatchBreakKind;
  /** The fields that are not within their tolerance. */
  readonly differences: readonly number[];
  /** The day on which this bank first saw the oldest of the rows. */
  readonly since: number;
  /** The standing match, if the break is about its withdrawal. The rows are then the match's, and not open ones. */
  readonly match?: MatchName;
}

/** Open rows that wait for a person to confirm their match. */
export interface Proposal extends RowsOfPair, Pick<IndexedProposal, 'pass' | 'reason' | 'differences'> {}

/** The parts of a book for one counterparty, account and currency, in the bank's own signs. */
export interface BookBalance extends Account {
  readonly counterparty: string;
  /** The sum of the next four. */
  readonly book: bigint;
  readonly matched: bigint;
  readonly open: bigint;
  readonly offset: bigint;
  readonly writtenOff: bigint;
  /** The part of `matched` whose rows have since been amended or cancelled. The live rows total `book` less this. */
  readonly outdated: bigint;
}
