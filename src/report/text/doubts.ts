import { listedNames } from '../../data/resolve/bank-names.js';
import type { BankColumns, BankTables } from '../../sources/bank-tables.js';
import { formatPosition } from '../../system/errors.js';
import { counted, grouped } from './amount.js';
import type { Differences } from './differences.js';

/** A field that may have been read otherwise than some banks meant it, and on which the result depends. */
export interface ParseWarning {
  readonly field: string;
  /** Names of these banks. */
  readonly banks: readonly string[];
  /** What a person should look at first, as a sentence. */
  readonly text: string;
}

/**
 * What should be looked at before anybody is told that its records are wrong: an optional field for which no column was
 * found, and decimals whose surplus digits are all zeros, which a mark for thousands would explain. Only where it matters: in
 * a field on which banks differ, or that is empty in the whole table since no file has it.
 */
export function parseWarningsOf(files: readonly BankColumns[], { byField }: Differences): ParseWarning[] {
  const differs = new Set(
    byField.filter(({ open, decided }) => open + decided > 0).map(({ field }) => field),
  );
  const fields = files[0]?.columns.map(({ field }) => field) ?? [];
  return fields.flatMap((field, f) => {
    const without = files.filter(({ columns }) => columns[f]!.column === null).map(({ bank }) => bank);
    const isNowhere = without.length === files.length;
    if (!isNowhere && !differs.has(field)) return [];
    const surplus = files.flatMap(({ bank, columns }): ParseWarning[] => {
      const first = columns[f]!.surplus?.first;
      if (!first) return [];
      const text = `See whether ${field} of ${listedNames([bank])} is meant as it was read: ${JSON.stringify(first.text.trim())} became ${first.value}`;
      return [{ field, banks: [bank], text }];
    });
    if (without.length === 0) return surplus;
    const text = isNowhere
      ? `See whether ${field} has another name in the files: no column was taken for it, so it is empty in the whole table`
      : `See whether ${field} has another name in the files of ${listedNames(without)}: none of their columns was taken for it`;
    return [{ field, banks: without, text }, ...surplus];
  });
}

/** The doubts about one bank's own file, which are all that it may be told. */
export const parseWarningsFor = (reader: string, doubts: readonly ParseWarning[]): ParseWarning[] =>
  doubts
    .filter(({ banks }) => banks.includes(reader))
    .map((doubt) => ({
      ...doubt,
      banks: [reader],
      text:
        doubt.banks.length > 1
          ? `See whether ${doubt.field} has another name in your file: no column was taken for it`
          : doubt.text,
    }));

/** The most skipped rows that are listed in a summary. The JSON lists all. */
const MAX_SKIPPED = 10;

/** Returns the notices about how the files were read, merging equal ones, and then the rows that were left out. */
export function noticeLines({ notices, badRows }: BankTables): string[] {
  const banksOf = new Map<string, string[]>();
  for (const { bank, text } of notices) banksOf.set(text, [...(banksOf.get(text) ?? []), bank]);
  const lines = [...banksOf].map(([text, banks]) => `${listedNames(banks)}: ${text}`);
  if (badRows.length > 0) lines.push(`skipped ${counted(badRows.length, 'bad row')}`);
  for (const { file, line, column, reason } of badRows.slice(0, MAX_SKIPPED))
    lines.push(`${formatPosition(file, line, column?.trim() ?? null)}: ${reason}`);
  if (badRows.length > MAX_SKIPPED) lines.push(`and ${grouped(badRows.length - MAX_SKIPPED)} more`);
  return lines;
}
