import { listedNames } from '../../data/resolve/bank-names.js';
import type { BankTables } from '../../sources/bank-tables.js';
import { formatPosition } from '../../system/errors.js';
import { counted, grouped } from './amount.js';

/** Most skipped rows that are listed for people; the JSON has all. */
const MAX_SKIPPED = 10;

/** Rows that were left out, for people. */
export function skippedLines({ badRows }: BankTables): string[] {
  if (badRows.length === 0) return [];
  const rest = badRows.length - MAX_SKIPPED;
  return [
    `skipped ${counted(badRows.length, 'bad row')}`,
    ...badRows
      .slice(0, MAX_SKIPPED)
      .map(
        ({ file, line, column, reason }) =>
          `${formatPosition(file, line, column?.trim() ?? null)}: ${reason}`,
      ),
    ...(rest > 0 ? [`and ${grouped(rest)} more`] : []),
  ];
}

/** Notices that say the same of several files, as one. */
export function groupedNotices(notices: BankTables['notices']): string[] {
  const banksOf = new Map<string, string[]>();
  for (const { bank, text } of notices) banksOf.set(text, [...(banksOf.get(text) ?? []), bank]);
  return [...banksOf].map(([text, banks]) => `${listedNames(banks)}: ${text}`);
}
