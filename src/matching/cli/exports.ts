/** The options of `concordat match` that say what each party's file is, and the import of the files into the books. */

import type { Command } from 'commander';
import { repeated } from '../../cli/options.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { ClosingBalance } from '../../data/matching-rules/statements.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { scaleOf } from '../../data/schema/field.js';
import { parseDecimal } from '../../data/schema/value.js';
import type { ExportedBook } from '../../sources/book.js';
import { CONDITION_FORM, parseCondition } from '../../sources/dialects/condition.js';
import { inputError, usageError } from '../../system/errors.js';
import { addReconciled } from '../core/balance-proof.js';
import type { Book } from '../core/book/book.js';
import type { BookExport, ImportSummary } from '../core/book/types.js';
import { valuesOf } from '../core/rows.js';

export interface ExportFlags {
  readonly state?: string;
  readonly export?: readonly string[];
  readonly confirm?: readonly string[];
  readonly cancelledWhere?: readonly string[];
  readonly closingBalance?: readonly string[];
}

export function addExportOptions(command: Command): void {
  command
    .option(
      '--export <[party=]kind>',
      'required with --state: "full" if a file has all live rows, "additions" if it has new and amended ones',
      repeated,
    )
    .option(
      '--cancelled-where <condition>',
      'marks rows as cancelled, such as "State = void"; begin with "PARTY:" for one file',
      repeated,
    )
    .option(
      '--confirm <digest>',
      'take in an export that is held back, such as a corrected statement or one after a gap',
      repeated,
    )
    .option(
      '--closing-balance <party=amount>',
      'the balance at which a party’s balance proof must end',
      repeated,
    );
}

/** The options for one party's file. */
export interface Declaration extends Pick<BookExport, 'kind'> {
  readonly cancelledWhere: readonly string[];
  readonly closing: string | undefined;
}

/**
 * Returns the declaration of each party.
 * @throws `USAGE_INVALID`
 */
export function declarationsOf(names: readonly string[], flags: ExportFlags): Declaration[] {
  const isNamed = (text: string, mark: string) => names.some((name) => text.startsWith(name + mark));
  /** Returns the texts for all parties, and then those for this one. */
  const textsFor = (name: string, mark: string, texts: readonly string[] = []): string[] => [
    ...texts.filter((text) => !isNamed(text, mark)),
    ...texts.filter((text) => text.startsWith(name + mark)).map((text) => text.slice(name.length + 1).trim()),
  ];
  for (const text of flags.closingBalance ?? [])
    if (!isNamed(text, '='))
      usageError(`--closing-balance: "${text}" is not PARTY=AMOUNT for one of ${listedNames(names)}`);
  return names.map((name) => {
    const cancelledWhere = textsFor(name, ':', flags.cancelledWhere);
    for (const text of cancelledWhere)
      if (!parseCondition(text)) usageError(`--cancelled-where: "${text}" is not ${CONDITION_FORM}`);
    const kinds = textsFor(name, '=', flags.export);
    for (const kind of kinds)
      if (kind !== 'full' && kind !== 'additions')
        usageError(
          `--export: "${kind}" is not "full" or "additions", alone or after PARTY= for one of ${listedNames(names)}`,
        );
    if (kinds.length === 0 && flags.state)
      usageError(
        `--state needs to know what the file of ${name} is: add --export ${name}=full or --export ${name}=additions`,
      );
    return {
      kind: (kinds.at(-1) ?? 'full') as BookExport['kind'],
      cancelledWhere,
      closing: textsFor(name, '=', flags.closingBalance).at(-1),
    };
  });
}

/** A party's file, and what was read from it. */
export interface PartyFile extends Declaration {
  readonly name: string;
  readonly file: string;
  readonly exported: ExportedBook;
}

/** Returns the closing balance that the options give, if any. */
function closingBalances(book: Book, { name, closing, exported }: PartyFile): ClosingBalance[] {
  if (closing === undefined) return [];
  const { rules } = book;
  const scale = scaleOf(rules.fields[rules.amount]!);
  const amount =
    parseDecimal(closing, scale) ??
    usageError(`--closing-balance: "${closing}" is not a number with at most ${scale} decimals`);
  const known = book.checks().map((each) => ({ ...each, ours: 0n, theirs: 0n }));
  const accounts = addReconciled(rules, known, { ours: valuesOf(exported.rows) });
  if (accounts.length !== 1)
    usageError(`--closing-balance needs one account in one currency, and ${name} has ${accounts.length}`);
  return [{ account: accounts[0]!.account ?? '', currency: accounts[0]!.currency ?? '', amount }];
}

/**
 * Moves a file's rows into a book, so that they are not in memory twice.
 * @throws `INPUT_UNREADABLE` if the book refuses the file
 */
export function importFile(book: Book, party: PartyFile, day: number, flags: ExportFlags): ImportSummary {
  const { kind, exported, file } = party;
  const isStateless = !flags.state;
  const balances = closingBalances(book, party);
  // Nothing in the only table of a book needs confirmation, so hashing its rows would be wasted.
  const digest = isStateless && !exported.statements ? '' : exported.digest();
  const isConfirmed = flags.confirm?.includes(digest);
  try {
    const rows = exported.rows.splice(0);
    return book.import({ ...exported, kind, rows, balances, digest, day, isConfirmed, isStateless });
  } catch (cause) {
    if (isConcordatError(cause, 'EXPORT_UNCONFIRMED'))
      inputError(file, `${cause.message}; if that is right, add --confirm ${digest}`, {}, { cause });
    if (isConcordatError(cause, 'BOOK_INVALID')) inputError(file, cause.message, {}, { cause });
    throw cause;
  }
}
