import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { listedNames } from '../../data/resolve/bank-names.js';
import { type ReconcileOutcome, reconcile } from '../../index.js';
import { collectTables, readTableFiles, tablesVisibleTo } from '../../node/datasets/tables.js';
import { SIGNERS_FILE, signaturesJson, TREE_FILE, treeJson } from '../../node/service/result-files.js';
import { expectNoRealManifest } from '../../node/setup/bank-files.js';
import type { StatisticsMode } from '../../protocol/config/parameters.js';
import type { ProofsMode } from '../../protocol/config/proof-terms.js';
import type { ProfileOptions } from '../../protocol/local/options.js';
import { explainJsonl, jsonText, reconciledCsv, rejectsCsv } from '../../report/artifacts.js';
import { breaksCsv } from '../../report/breaks-csv.js';
import { pageDetails } from '../../report/html/details.js';
import { reportPage } from '../../report/html/report-html.js';
import { type Paint, paintFor } from '../../report/terminal/paint.js';
import { printable } from '../../report/terminal/printable.js';
import { counted } from '../../report/text/amount.js';
import { breakLines } from '../../report/text/break-lines.js';
import { conclude, isSound } from '../../report/text/conclude.js';
import { detailsJson, differencesOf } from '../../report/text/differences.js';
import { type ParseWarning, parseWarningsFor, parseWarningsOf } from '../../report/text/doubts.js';
import type { Findings } from '../../report/text/findings.js';
import { expectKnownBanks } from '../../report/text/known-banks.js';
import { exceededLimits, FAILURES, type Failure } from '../../report/text/limits.js';
import { groupedNotices, skippedLines } from '../../report/text/notices.js';
import { label, summarise } from '../../report/text/summary.js';
import {
  applySelection,
  type BankTables,
  bankNames,
  type RowSelection,
  tableFiles,
  tryLocate,
} from '../../sources/bank-tables.js';
import { readSchemaFile, type SchemaFile } from '../../sources/schema-file.js';
import { outputError, usageError } from '../../system/errors.js';
import { expectDirectory, expectNoInput, type OutputFiles, writeDirectory } from '../../system/output.js';
import { ADVERSARIES_HELP } from '../adversaries-help.js';
import {
  type Assignment,
  asOfOption,
  assignments,
  bankName,
  choice,
  commandLine,
  compressOption,
  dryRunProofs,
  oprfAllowanceOption,
  oprfBudgetOption,
  profileOption,
  proofsOption,
  rateLimitOption,
  type ShareLimit,
  shareLimit,
  someOf,
  statisticsOption,
  whereOption,
  wholeNumber,
} from '../options.js';
import { progressOn } from '../progress.js';

interface ReconcileFlags extends RowSelection, ProfileOptions {
  readonly schema: string;
  readonly out: string;
  readonly state?: string;
  readonly faults?: number;
  readonly statistics?: StatisticsMode;
  readonly disclosureRateLimit?: number;
  readonly proofs?: ProofsMode;
  readonly compress?: boolean;
  readonly adversary?: readonly Assignment[];
  readonly skipBadRows?: boolean;
  readonly maxBadRows?: ShareLimit;
  readonly maxBreaks?: ShareLimit;
  readonly failOn?: readonly Failure[];
  readonly for?: string;
  readonly unmaskedBreaks?: boolean;
  readonly neutralise: (typeof NEUTRALISED)[number];
  readonly seed?: number;
  readonly json?: boolean;
}

/** Of which files cells are made harmless that a spreadsheet would run. */
const NEUTRALISED = ['none', 'breaks', 'all'] as const;

const DEFAULT_OUT = 'out';
const UNMASKED = 'breaks-unmasked.csv';

/** `concordat reconcile`: one epoch among the banks whose files are given. */
export function define(command: Command): void {
  command
    .argument(
      '<bank.csv...>',
      'one for each bank: CSV, .xlsx, .parquet, .duckdb, postgres://…#table or .source.json',
    )
    .requiredOption('--schema <schema.json>', 'what a record is')
    .addOption(asOfOption())
    .addOption(whereOption())
    .option('--out <directory>', 'where the result is written', DEFAULT_OUT)
    .option('--state <directory>', 'keeps records and digests: the next run parses only changed rows')
    .option(
      '--faults <F>',
      'lying banks that are tolerated (default: the most that are possible)',
      wholeNumber(0),
    )
    .addOption(statisticsOption())
    .addOption(proofsOption())
    .addOption(profileOption())
    .addOption(oprfBudgetOption())
    .addOption(oprfAllowanceOption())
    .addOption(rateLimitOption())
    .addOption(compressOption())
    .option('--adversary <bank=name>', 'make a bank lie; may be repeated', assignments)
    .option(
      '--skip-bad-rows',
      'leave out rows that cannot be read, list them in rejects.csv; not under "absence": "vote"',
    )
    .option('--max-bad-rows <N|P%>', 'refuse more rows left out than that (default: no limit)', shareLimit)
    .option(
      '--seed <n>',
      'decides keys, schedule and network, to repeat a run (default: they are random)',
      wholeNumber(0),
    )
    .option(
      '--max-breaks <N|P%>',
      'exit 1 when more keys than that have breaks; files are written (default: no limit)',
      shareLimit,
    )
    .option(
      '--fail-on <what,…>',
      `exit 1 on any of ${FAILURES.join(', ')}; files are written`,
      someOf(FAILURES),
    )
    .option('--for <bank>', 'tell breaks as that bank would be told them (default: show all books)', bankName)
    .addOption(
      choice(
        '--neutralise <files>',
        'put an apostrophe before cells that a spreadsheet would run',
        NEUTRALISED,
      ).default('breaks'),
    )
    .option('--unmasked-breaks', 'also write breaks-unmasked.csv, with sensitive values')
    .option('--json', 'print the report as JSON')
    .addHelpText('after', ADVERSARIES_HELP)
    .action(run);
}

async function run(bankFiles: readonly string[], flags: ReconcileFlags): Promise<void> {
  const banks = bankNames(bankFiles);
  expectEnough(banks, flags);
  expectDirectory(flags.out);
  expectNoRealManifest(flags.out);
  expectNoInput(flags.out, WRITTEN, [
    flags.schema,
    ...bankFiles.map((name) => tryLocate(name)?.from ?? name),
  ]);
  const progress = progressOn(process.stderr);
  try {
    const source = readSchemaFile(flags.schema);
    const { schema } = source;
    expectKnown(source, banks);
    const { skipBadRows = false, maxBadRows = () => false } = flags;
    const all = collectTables(
      schema,
      await readTableFiles(
        schema,
        applySelection(tableFiles(bankFiles, banks, source), schema, flags),
        progress.show,
        flags.state,
      ),
      { skipBadRows, isTooMany: maxBadRows },
      commandLine('check', { schema: flags.schema, asOf: flags.asOf, where: flags.where }, bankFiles),
    );
    const tables = tablesVisibleTo(flags.for, all, bankFiles[banks.indexOf(flags.for ?? '')]);
    const outcome = await reconcile({
      schema,
      datasets: tables.datasets,
      adversaries: Object.fromEntries(
        (flags.adversary ?? []).map(({ bank, adversary }) => [bank, adversary]),
      ),
      onProgress: progress.show,
      ...(flags.faults === undefined ? {} : { faults: flags.faults }),
      ...(flags.statistics === undefined ? {} : { statistics: flags.statistics }),
      ...(flags.disclosureRateLimit === undefined ? {} : { disclosureRateLimit: flags.disclosureRateLimit }),
      ...(await dryRunProofs(flags.proofs, progress.show)),
      ...(flags.profile && { profile: flags.profile }),
      ...(flags.oprfBudget && { oprfBudget: flags.oprfBudget }),
      ...(flags.oprfAllowance === undefined ? {} : { oprfAllowance: flags.oprfAllowance }),
      ...(flags.compress && { compress: true }),
      ...(flags.seed === undefined ? {} : { seed: flags.seed }),
      ...(flags.for === undefined ? {} : { reportOf: flags.for }),
    });
    expectReport(outcome, flags);
    // What was not agreed, or not as guaranteed, must not replace a result that was.
    const files = isSound(outcome.report)
      ? outputFiles(outcome, tables, commandOf(bankFiles, flags), flags)
      : new Map();
    progress.show('writing the result');
    if (files.size > 0) {
      expectNoRealManifest(flags.out);
      writeDirectory(flags.out, files);
    }
    const names = [...files.keys()].map((name) => join(flags.out, name));
    progress.clear();
    process.stdout.write(
      flags.json
        ? jsonText({
            ...outcome.report,
            ...detailsJson(outcome),
            files: names,
            notices: tables.notices,
            skippedRows: tables.badRows,
            skippedByBank: Object.fromEntries(tables.skippedByBank),
            doubts: doubtsIn(outcome, tables),
            beyondLimits: isSound(outcome.report) ? beyondOf(outcome, all, flags) : [],
          })
        : page(outcome, tables, flags.out, paintFor(process.stdout, process.env)),
    );
    conclude(outcome.report);
    if (isSound(outcome.report)) concludeLimits(outcome, all, flags);
  } finally {
    progress.clear();
  }
}

const beyondOf = (outcome: ReconcileOutcome, { badRows }: BankTables, flags: ReconcileFlags): string[] =>
  exceededLimits(flags, outcome.report, differencesOf(outcome), badRows.length);

/** A line on stderr and exit code 1 for each limit that the result is beyond, and a word where there is no result. */
function concludeLimits(outcome: ReconcileOutcome, tables: BankTables, flags: ReconcileFlags): void {
  const found = beyondOf(outcome, tables, flags);
  if (outcome.rows.length === 0 && !flags.failOn?.includes('empty'))
    process.stderr.write('concordat: the agreed table is empty\n');
  for (const text of found) process.stderr.write(`concordat: ${text}\n`);
  if (found.length > 0) process.exitCode = 1;
}

/** Refuses what can be refused before a file is read. */
function expectEnough(banks: readonly string[], flags: ReconcileFlags): void {
  const { faults = 0, adversary = [], for: reader } = flags;
  if (banks.length < 3 * faults + 1)
    usageError(
      `${counted(banks.length, 'file')} for ${counted(faults, 'lying bank')}: to tolerate F lying banks takes 3F + 1 files, here ${3 * faults + 1}`,
    );
  for (const { bank } of adversary)
    if (!banks.includes(bank))
      usageError(`--adversary: no bank is called "${bank}"; there are ${listedNames(banks)}`);
  if (reader === undefined) return;
  if (!banks.includes(reader))
    usageError(`--for: no bank is called "${reader}"; there are ${listedNames(banks)}`);
  if (adversary.some(({ bank }) => bank === reader))
    usageError(`--for: bank "${reader}" is made to lie, and has no report that means anything`);
}

/** A bank that did not seal knows of no result that it could be told. */
function expectReport({ report }: ReconcileOutcome, { for: reader }: ReconcileFlags): void {
  const isSealed = report.perBank.some(({ id, resultRoot }) => id === reader && resultRoot !== null);
  if (reader === undefined || isSealed || !isSound(report)) return;
  outputError(`the report of ${reader}`, 'that bank has no result: it did not seal');
}

/** Refuses a schema that names what this run has not: a bank, or a function, which the command line has none of. */
function expectKnown({ file, schema }: SchemaFile, banks: readonly string[]): void {
  for (const { name, resolve } of schema.fields)
    if (typeof resolve !== 'string' && 'function' in resolve)
      usageError(
        `${file}: fields.${name}.resolve: the function "${resolve.function}" is its host's; use the library, or another rule`,
      );
  expectKnownBanks(file, schema, banks);
}

/** The command that repeats the run in the same place, rather than over the files of another; without a seed, with other keys. */
function commandOf(files: readonly string[], flags: ReconcileFlags): string {
  const { out, json: _json, adversary = [], maxBadRows, maxBreaks, failOn, neutralise, ...same } = flags;
  const assigned = adversary.map(({ bank, adversary }) => `${bank}=${adversary}`);
  const elsewhere = out === DEFAULT_OUT ? {} : { out };
  return commandLine(
    'reconcile',
    {
      ...same,
      ...elsewhere,
      adversary: assigned,
      maxBadRows: maxBadRows?.text,
      maxBreaks: maxBreaks?.text,
      failOn: failOn?.join(','),
      ...(neutralise === 'breaks' ? {} : { neutralise }),
    },
    files,
  );
}

function outputFiles(
  outcome: ReconcileOutcome,
  tables: BankTables,
  command: string,
  flags: ReconcileFlags,
): OutputFiles {
  const { skipBadRows = false, neutralise } = flags;
  const { schema, report, rows, breaks, explanations } = outcome;
  const isNeutral = neutralise !== 'none';
  const unmasked = flags.unmaskedBreaks ? (outcome.unmaskedBreaks ?? breaks) : [];
  const notices = [...groupedNotices(tables.notices), ...skippedLines(tables)];
  return new Map<string, string | Iterable<string>>([
    ['reconciled.csv', reconciledCsv(schema, rows, { isNeutral: neutralise === 'all' })],
    ['breaks.csv', breaksCsv(breaks, { reportOf: outcome.reportOf ?? null, isNeutral })],
    // One of an earlier run would be taken for this one's.
    ...(tables.badRows.length > 0 || existsSync(join(flags.out, 'rejects.csv'))
      ? ([['rejects.csv', rejectsCsv(tables.badRows, { isNeutral })]] as const)
      : []),
    ...(flags.unmaskedBreaks || existsSync(join(flags.out, UNMASKED))
      ? ([[UNMASKED, breaksCsv(unmasked, { reportOf: outcome.reportOf ?? null, isNeutral })]] as const)
      : []),
    ['explain.jsonl', explainJsonl(schema, explanations)],
    ['seal.json', jsonText(outcome.seal)],
    ['manifest.json', jsonText(outcome.manifest)],
    [TREE_FILE, treeJson(schema, rows, outcome.tree!, { isNeutral: neutralise === 'all' })],
    [SIGNERS_FILE, signaturesJson(outcome.manifest.banks, outcome.rootSignatures ?? [])],
    [
      'report.html',
      reportPage({
        title: schema.name,
        report,
        command,
        ...pageDetails(outcome, { skipBadRows }),
        notices,
        hasFiles: true,
        skippedRows: tables.badRows.length,
        skippedOf: tables.skippedByBank,
        doubts: doubtsIn(outcome, tables),
      }),
    ],
  ]);
}

/** What the files are for. */
const PURPOSES: readonly (readonly [string, string])[] = [
  ['reconciled.csv', 'the agreed table'],
  ['breaks.csv', 'where banks differ, or nothing was decided'],
  ['rejects.csv', 'rows that were left out, and why'],
  ['explain.jsonl', 'why each field in question is as it is'],
  ['seal.json', 'seal of this rehearsal, for `concordat verify`'],
  ['manifest.json', 'its banks and their keys, for the same'],
  [TREE_FILE, 'salts for receipts; as secret as the table'],
  [SIGNERS_FILE, 'signatures for `concordat receipt`'],
  ['report.html', 'all of this with plots, for a browser'],
];
const WRITTEN = [...PURPOSES.map(([name]) => name), UNMASKED];

function page(outcome: ReconcileOutcome, tables: BankTables, out: string, paint: Paint): string {
  const notices = [...groupedNotices(tables.notices), ...skippedLines(tables)];
  const purposes = PURPOSES.filter(([name]) => name !== 'rejects.csv' || tables.badRows.length > 0);
  const written = isSound(outcome.report)
    ? [out, ...purposes.map(([name, purpose]) => `  ${name.padEnd(15)} ${purpose}`)]
    : ['nothing: what was there is as it was'];
  return `${[
    ...summarise(outcome.report, outcome.schema.name, paint, findingsOf(outcome, tables)),
    ...(isSound(outcome.report) ? breakLines(outcome, paint) : ['']),
    ...notices.flatMap((notice, i) => label(i === 0 ? 'Notices' : '', notice, paint)),
    ...(notices.length > 0 ? [''] : []),
    ...written.map((line, i) => `${label(i === 0 ? 'Written' : '', '', paint).join('')}${printable(line)}`),
  ].join('\n')}\n\n`;
}

/** What was perhaps misread, as far as whoever is told may know it. */
function doubtsIn(outcome: ReconcileOutcome, { columns }: BankTables): ParseWarning[] {
  const doubts = parseWarningsOf(columns, differencesOf(outcome));
  const { reportOf = null } = outcome;
  return reportOf === null ? doubts : parseWarningsFor(reportOf, doubts);
}

const findingsOf = (outcome: ReconcileOutcome, tables: BankTables): Findings => ({
  differences: differencesOf(outcome),
  skippedRows: tables.badRows.length,
  skippedOf: tables.skippedByBank,
  parseWarnings: doubtsIn(outcome, tables),
  place: 'breaks.csv',
  reportOf: outcome.reportOf ?? null,
});
