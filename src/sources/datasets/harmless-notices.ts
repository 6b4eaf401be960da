// A reader sees only its own file, so some of its notices turn out to be harmless once the other files are
// known.

import type { BankTables } from '../bank-tables.js';
import { type Notice, remark } from '../notice.js';
import type { ReadTable } from '../table/table-loader.js';
import type { TableReadResult } from './tables.js';

/** The most elements that are named although they are not known to differ. */
const MAX_NAMED = 3;

/**
 * Drops or shortens the notices about things that cannot affect the comparison of these files.
 * @param results the files, all of which must have been read
 */
export function withoutHarmlessNotices(
  notices: BankTables['notices'],
  results: readonly TableReadResult[],
): BankTables['notices'] {
  const tableByBank = new Map(results.map(({ bank, table }) => [bank, table!]));
  const tables = [...tableByBank.values()];
  return notices.flatMap((each) => {
    const { bank, notice } = each;
    if (notice.kind === 'dropped-zeros' && isTypedEverywhere(notice.field!, tables)) return [];
    if (!notice.digests) return [each];
    const revised = aboutUnreadElements(notice, tableByBank.get(bank)!, tables);
    return revised ? [{ ...each, notice: revised }] : [];
  });
}

/** Returns whether no file has texts in a field. All then drop the final zeros of its numbers alike. */
const isTypedEverywhere = (field: string, tables: readonly ReadTable[]): boolean =>
  tables.every(({ columns }) => columns.some((column) => column.field === field && column.isTyped));

/**
 * Shortens a statement's list of the elements that are not compared to those in which statements of its
 * format differ. Any other file, such as a ledger, cannot have these elements, so it neither confirms nor
 * contradicts them.
 */
function aboutUnreadElements(notice: Notice, own: ReadTable, tables: readonly ReadTable[]): Notice | null {
  const { names = [], digests } = notice;
  const peers = tables.filter(({ statementFormat }) => statementFormat === own.statementFormat);
  const peerDigests = peers.map(({ noticeData }) => noticeData.find((each) => each.digests)?.digests);
  const differing = names.filter((name) =>
    peerDigests.some((each) => each?.get(name) !== digests!.get(name)),
  );
  if (differing.length > 0) {
    return remark(
      `elements that are not compared differ between the files, or belong to entries that differ: ${differing.join(', ')}`,
    );
  }

  if (peers.length === tables.length) return null;
  if (names.length <= MAX_NAMED) return notice;
  return remark(
    `entries have ${names.length} elements that are not compared; \`concordat check\` lists them`,
  );
}
