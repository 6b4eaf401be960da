import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  asOfOption,
  commandLine,
  type ShareLimit,
  shareLimit,
  someOf,
  whereOption,
} from '../../cli/options.js';
import { type JsonFlag, printPage, warn } from '../../cli/output.js';
import { type Progress, progressOn } from '../../cli/progress.js';
import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { parseDay } from '../../data/schema/date.js';
import { expectReadable, readBookFiles } from '../../node/datasets/tables.js';
import { counted, grouped } from '../../report/text/numbers.js';
import {
  applySelection,
  bankNames,
  type RowSelection,
  tableFiles,
  tryLocate,
} from '../../sources/bank-tables.js';
import { readSchemaFile, type SchemaFile } from '../../sources/schema-file.js';
import { usageError } from '../../system/errors.js';
import { expectDirectory, expectNoInput, type OutputFiles, writeDirectory } from '../../system/output.js';
import { wallTime } from '../../system/time.js';
import { Book } from '../core/book/book.js';
import type { ImportSummary } from '../core/book/types.js';
import { checkedAccounts, VERDICT_OF } from '../core/book/verdict.js';
import { runLocalPeriod } from '../core/local-period.js';
import type { PairOutcome } from '../core/types.js';
import { sumOf } from '../report/counts.js';
import { PARTY_FILES, partyFiles, UNMASKED_BREAKS } from '../report/party-files.js';
import { type PartyFindings, partyFindings } from '../report/party-period.js';
import { type MatchingSummary, matchingSummary, summaryLines } from '../report/summary.js';
import { addExportOptions, declarationsOf, type ExportFlags, importFile, type PartyFile } from './exports.js';

interface MatchFlags extends RowSelection, ExportFlags, JsonFlag {
  readonly review?: boolean;
  readonly schema: string;
  readonly out: string;
  readonly maxBreaks?: ShareLimit;
  readonly failOn?: readonly 'not-checked'[];
  readonly unmaskedBreaks?: boolean;
  readonly verbose?: boolean;
}

const HELP = `
An example of a schema (docs/reference/matching-rules.md has the details, and
\`concordat schema ready --help\` lists ready ones):
  { "name": "nostro", "version": 1,
    "fields": { "ref": { "type": "string" }, "day": { "type": "date" },
                "amount": { "type": "decimal", "scale": 2 } },
    "matching": {
      "amount": "amount", "date": "day", "mirror": { "amount": "negate" },
      "passes": [{ "key": ["ref"], "tolerance": { "day": { "days": 2 } } },
                 { "equal": ["amount"], "window": { "day": 3 },
                   "propose": "always" }] } }
With more than two files, "counterparty" names the field that holds the other
party's name. \`concordat check --help\` explains how to describe a file.

The verdict is reconciled, has-breaks, not-checked or does-not-balance. Only the
last exits with 1, unless --max-breaks or --fail-on asks for more.

With --state, each run goes on from the one before: open rows wait for their
partners, and a corrected row dissolves its match. The \`breaks\` commands work
on that folder. Nothing is signed: results for \`verify\` and \`receipt\` come
from nodes.`;

/** Defines `concordat match`, which runs one period of bilateral matching among the parties whose files are given. */
export function define(command: Command): void {
  command
    .argument(
      '<party.csv...>',
      'one file for each party, named after that party: CSV, a camt.053 or MT940 statement, or any other source',
    )
    .requiredOption('--schema <schema.json>', 'the fields, and the rules for matching')
    .addOption(asOfOption())
    .addOption(whereOption())
    .option('--out <directory>', 'directory for the result, with a folder for each party', 'out')
    .option('--state <directory>', 'keep open rows, matches and decisions there between runs')
    .option(
      '--review',
      'with --state: serve a local page to confirm proposals, match by hand and undo matches',
    );
  addExportOptions(command);
  command
    .option(
      '--max-breaks <N|P%>',
      'exit 1 if more rows than this stay open between the parties; files are still written (default: no limit)',
      shareLimit,
    )
    .option('--fail-on <what>', 'not-checked: exit 1 unless all was checked', someOf(['not-checked']))
    .option('--unmasked-breaks', `also write ${UNMASKED_BREAKS}, with sensitive values`)
    .option('--verbose', 'also print the table of the parties, and all reasons and notices')
    .option('--json', 'print the summary as JSON')
    .addHelpText('after', HELP)
    .action(async (files: readonly string[], flags: MatchFlags) => {
      const progress = progressOn(process.stderr);
      await run(files, flags, progress).finally(progress.clear);
    });
}

async function run(files: readonly string[], flags: MatchFlags, progress: Progress): Promise<void> {
  if (flags.state === '') usageError('--state: the path is empty');
  if (flags.review && !flags.state) usageError('--review needs --state, where the decisions are kept');
  const names = partyNames(files);
  expectUsableOutput(names, files, flags);
  const source = readSchemaFile(flags.schema);
  const { schema } = source;
  const parties = await readParties(source, names, files, flags, progress);
  const today = parseDay(flags.asOf ?? '') ?? undefined;
  const day = Math.max(0, Number(today ?? Math.floor(wallTime() / 86_400_000)));
  const state = flags.state
    ? await (await import('./state-folder.js')).StateFolder.open(flags.state, schema, names)
    : null;
  try {
    if (flags.review && (await state?.usedLedgers())?.some(({ journal }) => journal.hasPolicy))
      usageError('--review: this folder has a policy, so decisions take two people: use `concordat breaks`');
    const books = state?.books ?? names.map((name) => new Book(matchingRules(schema), name));
    const outcomes = books.map((): PairOutcome[] => []);
    let imports: ImportSummary[] | undefined;
    let print!: () => void;
    // The files are written before the books are committed, so that no failure loses the report of a match.
    const runPeriod = (): void => {
      imports ??= parties.map((party, i) => importFile(books[i]!, party, day, flags));
      progress.show('matching');
      for (const [i, each] of runLocalPeriod(books, day).entries()) outcomes[i]!.push(...each);
      progress.show('writing the result');
      const accounts = books.flatMap((book) => checkedAccounts(book, names));
      const common = { schema, members: names, confirmed: names, accounts, period: null, today };
      const findings = books.map((book, i) =>
        partyFindings({ ...common, book, outcomes: outcomes[i]!, notices: parties[i]!.exported.notices }),
      );
      const output = outputFiles(findings, flags);
      writeDirectory(flags.out, output);
      print = () => printSummary(parties, imports!, findings, output, flags);
      progress.clear();
    };
    await (state ? state.update(day, runPeriod) : runPeriod());
    if (state && flags.review) {
      await (await import('./review.js')).review(state);
      await state.update(day, runPeriod);
    }
    print();
  } finally {
    await state?.close();
  }
}

function printSummary(
  parties: PartyFile[],
  imports: ImportSummary[],
  findings: PartyFindings[],
  output: OutputFiles,
  flags: MatchFlags,
): void {
  const summary = matchingSummary(findings);
  const read = imports.map((each, i) => ({ name: parties[i]!.name, ...each }));
  const document = {
    version: 1,
    ...summary,
    parties: parties.length,
    read,
    files: [...output.keys()].map((name) => join(flags.out, name)),
    notices: parties.flatMap(({ name, file, exported }) =>
      exported.notices.map((notice) => ({ bank: name, file, text: notice.slice(file.length + 2) })),
    ),
  };
  const lists = {
    read: flags.state ? read.map(importText) : [],
    notices: parties.flatMap(({ exported }) => exported.notices),
    written: `${join(flags.out, 'PARTY')}: ${Object.keys(PARTY_FILES).join(', ')}`,
    verbose: flags.verbose ?? false,
  };
  printPage(flags, document, (paint) => summaryLines(findings[0]!, summary, lists, paint));
  const failure = failureOf(summary, flags);
  if (failure === undefined) return;
  warn(failure);
  process.exitCode = 1;
}

function importText({ name, added, amended, cancelled, isRepeat }: ImportSummary & { name: string }): string {
  if (isRepeat) return `${name}: skipped, because this file was read before`;
  return `${name}: ${counted(added, 'new row')}, ${grouped(amended)} amended, ${grouped(cancelled)} cancelled`;
}

/** Names the parties after their files. Each name must also be usable for a folder in the result. */
function partyNames(files: readonly string[]): string[] {
  if (files.length < 2) usageError('matching takes the files of at least two parties');
  if (files.length > MAX_BANKS) usageError(`matching takes the files of at most ${MAX_BANKS} parties`);
  const names = bankNames(files);
  for (const [i, name] of names.entries())
    if (/^\.{0,2}$/.test(name))
      usageError(`${files[i]}: a party cannot be called "${name}", because its folder has its name`);
  return names;
}

function expectUsableOutput(names: readonly string[], files: readonly string[], flags: MatchFlags): void {
  expectDirectory(flags.out);
  for (const name of names) expectDirectory(join(flags.out, name));
  const own = [...Object.keys(PARTY_FILES), UNMASKED_BREAKS];
  expectNoInput(
    flags.out,
    names.flatMap((name) => own.map((file) => join(name, file))),
    [flags.schema, ...files.map((name) => tryLocate(name)?.from ?? name)],
  );
}

function expectUsableRules({ file, schema }: SchemaFile, parties: number): void {
  if (schema.matching === undefined)
    usageError(
      `${file} has no \`matching\` rules: \`concordat match --help\` shows some; for copies of one table, use \`concordat reconcile\``,
    );
  if (matchingRules(schema).counterparty === null && parties > 2)
    usageError(
      `${file}: with more than two files, matching.counterparty must name the field with the other party`,
    );
}

async function readParties(
  source: SchemaFile,
  names: readonly string[],
  files: readonly string[],
  flags: MatchFlags,
  progress: Progress,
): Promise<PartyFile[]> {
  expectUsableRules(source, names.length);
  const declarations = declarationsOf(names, flags);
  const selected = tableFiles(files, names, source).flatMap((each, i) =>
    applySelection([each], source.schema, flags, declarations[i]!.kind),
  );
  const results = await readBookFiles(
    source.schema,
    selected.map((each, i) => ({ ...each, ...declarations[i]! })),
    progress.show,
  );
  const { schema, asOf, where } = flags;
  expectReadable(results, commandLine('check', { schema, asOf, where }, files));
  // All empty exports have one digest, so a confirmation that could stay in a script would let a later one pass unseen.
  for (const digest of flags.confirm ?? [])
    if (!results.some(({ table }) => table!.digest() === digest))
      usageError(`--confirm: no file has the digest "${digest}"; leave it out once its export is taken in`);
  return results.map(({ bank, file, table }, i) => ({
    ...declarations[i]!,
    name: bank,
    file,
    exported: table!,
  }));
}

function outputFiles(parties: readonly PartyFindings[], { out, unmaskedBreaks }: MatchFlags): OutputFiles {
  const files = new Map<string, string | Iterable<string>>();
  for (const findings of parties) {
    const name = findings.book.bank;
    const own = partyFiles(findings, unmaskedBreaks);
    // A file left by an earlier run is emptied, because it would be mistaken for this run's.
    if (!own.has(UNMASKED_BREAKS) && existsSync(join(out, name, UNMASKED_BREAKS)))
      own.set(UNMASKED_BREAKS, '');
    for (const [file, content] of own) files.set(join(name, file), content);
  }
  return files;
}

/** Returns the reason for exit code 1, if there is one. */
function failureOf(summary: MatchingSummary, { maxBreaks, failOn = [] }: MatchFlags): string | undefined {
  const { verdict, reasons, rows, perParty } = summary;
  const failing: string[] = ['does-not-balance', ...failOn];
  const reason = reasons.find(({ kind }) => failing.includes(VERDICT_OF[kind]));
  if (reason || !maxBreaks) return reason?.text;
  const total = rows.total - rows.outsideConsortium;
  if (total === 0 && rows.total > 0) return 'no row faces one of the parties, so --max-breaks cannot be met';
  const open = total - sumOf(perParty, ({ reconciled }) => reconciled);
  const excess = `more than --max-breaks ${maxBreaks.text} allows`;
  if (maxBreaks(open, total)) return `${grouped(open)} of ${counted(total, 'row')} stay open, ${excess}`;
  // A missing statement or a waiting withdrawal is a break without an open row.
  return verdict === 'has-breaks' && maxBreaks(1, total) ? `${reasons[0]!.text}, ${excess}` : undefined;
}
