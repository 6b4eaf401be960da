import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import type { Schema } from '../../data/schema/schema.js';
import { failureLine } from '../../report/terminal/failure.js';
import { counted } from '../../report/text/amount.js';
import { type BankTables, type TableFile, tryLocate } from '../../sources/bank-tables.js';
import { isUrl, splitName } from '../../sources/locate.js';
import { openSource } from '../../sources/open.js';
import type { ReadTable } from '../../sources/readers/csv/read-csv.js';
import { formatPosition, type InputOutputError, usageError } from '../../system/errors.js';
import { sizeOfInput } from '../../system/input.js';
import { readBook } from './book.js';

/** A file as read: its table, or why there is none. */
export type TableReadResult = TableFile &
  (
    | { readonly table: ReadTable; readonly failure: null }
    | { readonly table: null; readonly failure: unknown }
  );

/**
 * Reads every file, whatever is wrong with one: a person who mends mistakes one at a time reads a file for each of them.
 * @param onProgress told which file is read
 * @param folder keeps the records and digests of each bank for the next reading
 * @throws {@link InputOutputError} `USAGE_INVALID` when two arguments are one file.
 */
export async function readTableFiles(
  schema: Schema,
  files: readonly TableFile[],
  onProgress: (text: string) => void,
  folder?: string,
): Promise<TableReadResult[]> {
  expectDistinct(files.map(({ file }) => file));
  const results: TableReadResult[] = [];
  for (const each of files) {
    const { file, dialect } = each;
    onProgress(`reading ${file}`);
    try {
      if (!isUrl(file)) sizeOfInput(splitName(file).from);
      const state = folder === undefined ? undefined : join(folder, `${encodeURIComponent(each.bank)}.book`);
      const table = await readBook(schema, () => openSource(file, { dialect, schema }), {
        skipBadRows: true,
        state,
      });
      results.push({ ...each, table, failure: null });
    } catch (failure) {
      // A disk that keeps no records is no fault of this file: the next would fare alike, and `check` knows no state folder.
      if (!isConcordatError(failure) || isConcordatError(failure, 'STORAGE_FAILED')) throw failure;
      results.push({ ...each, table: null, failure });
    }
  }
  return results;
}

function expectDistinct(files: readonly string[]): void {
  const seen = new Map<string, string>();
  for (const file of files) {
    const identity = identityOf(file);
    if (identity === null) continue;
    const other = seen.get(identity);
    if (other !== undefined) usageError(`${file} and ${other} are one file: each bank needs its own`);
    seen.set(identity, file);
  }
}

function identityOf(name: string): string | null {
  const target = tryLocate(name);
  if (target === null) return null;
  const { from, options } = target;
  const part = JSON.stringify([options.sheet, options.table, options.query]);
  if (!existsSync(from)) return isUrl(from) ? from + part : null;
  const { dev, ino } = statSync(from);
  return `${dev}:${ino}${part}`;
}

/** What may be left out of the tables of a run. */
export interface BadRowPolicy {
  /** Whether rows that cannot be read may be left out at all. */
  readonly skipBadRows: boolean;
  /** What the user sets for that, if it is not `--skip-bad-rows`. */
  readonly setting?: string;
  /** Whether they are too many: given how many are bad of how many rows in all. */
  readonly isTooMany: (bad: number, rows: number) => boolean;
}

/**
 * The tables of a run, of files that were all read.
 *
 * @param check the command that lists everything that is wrong with these files; null where that is the one that runs
 * @throws the first fault, which says how many more there are: a file that is no table, or a row that cannot be read unless
 * such rows are to be left out. Under `"absence": "vote"` they never are: a row that is left out would say that its key does
 * not exist, against the banks that have it.
 */
export function collectTables(
  schema: Schema,
  results: readonly TableReadResult[],
  policy: BadRowPolicy,
  check: string | null,
): BankTables {
  const bad = results.flatMap(({ table }) => table?.badRows ?? []);
  const failed = results.filter(({ table }) => table === null);
  const maySkip = policy.skipBadRows && schema.absence === 'abstain';
  const errors = failed.length + (maySkip ? 0 : bad.length);
  if (errors > 0) {
    const first = failed[0];
    const listed = check === null ? '' : `, which ${check} lists`;
    const more = errors === 1 ? '' : `; ${counted(errors - 1, 'more fault')}${listed}`;
    if (first) throwFileError(first, more);
    const { file, line, column, reason } = bad[0]!;
    return unreadable(
      file,
      `${formatPosition(file, line, column)}: ${reason}${adviceFor(schema, policy)}${more}`,
      line,
    );
  }
  const rows = results.reduce((sum, { table }) => sum + table!.dataset.size, bad.length);
  if (policy.isTooMany(bad.length, rows))
    usageError(
      `${counted(bad.length, 'row')} of ${rows} cannot be read, more than --max-bad-rows allows${check === null ? '' : `; ${check} lists them`}`,
    );
  return {
    datasets: results.map(({ bank, table }) => ({ id: bank, dataset: table!.dataset })),
    notices: results.flatMap(({ bank, file, table }) =>
      table!.notices.map((notice) => ({ bank, file, text: notice.slice(file.length + 2) })),
    ),
    badRows: bad,
    columns: results.map(({ bank, table }) => ({ bank, columns: table!.columns })),
    skippedByBank: new Map(
      results.flatMap(({ bank, table }) =>
        table!.badRows.length > 0 ? [[bank, table!.badRows.length] as const] : [],
      ),
    ),
  };
}

function adviceFor({ absence }: Schema, { skipBadRows, setting = '--skip-bad-rows' }: BadRowPolicy): string {
  if (skipBadRows)
    return `; ${setting} is refused under "absence": "vote", where a row left out says that its key does not exist`;
  return absence === 'vote' ? '' : `; ${setting} leaves such rows out, as if the bank did not know them`;
}

function throwFileError({ file, failure }: TableReadResult, more: string): never {
  if (more === '') throw failure;
  return unreadable(file, `${failureLine(failure)}${more}`, null, { cause: failure });
}

/** Throws `INPUT_UNREADABLE` with a message that already names the position. */
function unreadable(file: string, message: string, line: number | null, options?: ErrorOptions): never {
  const detail = { code: 'INPUT_UNREADABLE', file, line, column: null, reason: message } as const;
  throw new ConcordatError<InputOutputError>(detail, message, options);
}

/** What was found in reading, as far as it is about the bank that is told: cells of others are not to be shown to it. */
export function tablesVisibleTo(
  reader: string | undefined,
  tables: BankTables,
  ownFile: string | undefined,
): BankTables {
  if (reader === undefined) return tables;
  return {
    ...tables,
    notices: tables.notices.filter(({ bank }) => bank === reader),
    badRows: tables.badRows.filter(({ file }) => file === ownFile),
    skippedByBank: new Map([...tables.skippedByBank].filter(([bank]) => bank === reader)),
  };
}
