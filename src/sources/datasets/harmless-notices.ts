// A reader sees only its own file, so some of its notices turn out to be harmless once the other files are
// known.

import {
  countDisputedDetails,
  type StatementDetails,
  scopeOfElement,
} from '../../data/records/statement-details.js';
import type { BankTables } from '../bank-tables.js';
import { type Notice, remark } from '../notice.js';
import type { ReadTable } from '../table/table-loader.js';
import type { TableReadResult } from './tables.js';

/** The most elements that are named although they are not known to differ. */
const MAX_NAMED = 3;

/**
 * Drops or shortens the notices about things that cannot affect the comparison of these files, and names the
 * details in which bank statements differ.
 * @param results the files, all of which must have been read
 */
export function withoutHarmlessNotices(
  notices: BankTables['notices'],
  results: readonly TableReadResult[],
): BankTables['notices'] {
  const tables = results.map(({ table }) => table!);
  const details = tables.map(({ dataset }) => dataset.omissions?.details);
  const hasOneFormat = details.every((each) => each?.format === details[0]?.format);
  const kept = notices.flatMap((each) => {
    const { kind, field, names = [] } = each.notice;
    if (kind === 'dropped-zeros' && isTypedEverywhere(field!, tables)) return [];
    if (kind !== 'unread-elements') return [each];
    // Statements of one format are compared in these elements. Any other file cannot have them.
    if (hasOneFormat) return [];
    const text = `entries have ${names.length} elements that are not compared; \`concordat check\` lists them`;
    return [names.length <= MAX_NAMED ? each : { ...each, notice: remark(text) }];
  });
  const added = results.flatMap(({ bank, file }, i) =>
    aboutDisputedDetails(details[i], details).map((notice) => ({ bank, file, notice })),
  );
  return [...added, ...kept];
}

/** Returns whether no file has texts in a field. All then drop the final zeros of its numbers alike. */
const isTypedEverywhere = (field: string, tables: readonly ReadTable[]): boolean =>
  tables.every(({ columns }) => columns.some((column) => column.field === field && column.isTyped));

/**
 * Names the elements that another file of statements never writes, and the details in which the files differ,
 * if `notCompared` will list any.
 */
function aboutDisputedDetails(
  own: StatementDetails | undefined,
  all: readonly (StatementDetails | undefined)[],
): Notice[] {
  if (!own) return [];
  const writes = ({ format, sumsByScope }: StatementDetails, name: string): boolean =>
    sumsByScope.has(scopeOfElement(format, name));
  const omits = (name: string, peer: StatementDetails | undefined): boolean =>
    peer?.format === own.format && writes(own, name) && !writes(peer, name);
  const differs = (name: string, peer: StatementDetails | undefined): boolean =>
    !!peer &&
    !omits(name, peer) &&
    (peer.format === own.format || name === 'value_date') &&
    peer.sumByName.get(name) !== own.sumByName.get(name);
  const about = (holds: typeof differs, text: string): Notice[] => {
    const names = [...own.sumByName.keys()].filter((name) => all.some((peer) => holds(name, peer))).sort();
    return names.length === 0 ? [] : [remark(`details that are not compared ${text}: ${names.join(', ')}`)];
  };
  const omitted = about(omits, 'occur nowhere in another file');
  if (countDisputedDetails(own, all) === 0) return omitted;
  return [...about(differs, 'differ between the files, or belong to entries that differ'), ...omitted];
}
