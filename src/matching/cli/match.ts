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
  wholeNumber,
} from '../../cli/options.js';
import { type JsonFlag, printPage, warn } from '../../cli/output.js';
import { type Progress, progressOn } from '../../cli/progress.js';
import { manifestDocument } from '../../consortium/manifest/documents.js';
import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { parseDay } from '../../data/schema/date.js';
import type { Schema } from '../../data/schema/schema.js';
import { expectReadable, readBookFiles } from '../../node/datasets/tables.js';
import { expectNoRealManifest } from '../../node/setup/bank-files.js';
import { jsonText } from '../../report/text/formats.js';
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
import { MemoryBookStore } from '../core/book/store.js';
import type { ImportSummary } from '../core/book/types.js';
import { checkedAccounts, VERDICT_OF } from '../core/book/verdict.js';
import { DEFAULT_PAIR_LIMITS } from '../core/pair/session.js';
import { sumOf } from '../report/counts.js';
import { PARTY_FILES, partyFiles, signedFiles, UNMASKED_BREAKS } from '../report/party-files.js';
import { type PartyFindings, partyFindings } from '../report/party-period.js';
import { PROOFS_FILE } from '../report/proofs-file.js';
import { type MatchingSummary, matchingSummary, summaryLines } from '../report/summary.js';
import { matchBooks } from '../sim/simulate-matching.js';
import type { SimulatedMatching } from '../sim/types.js';
import { addExportOptions, declarationsOf, type ExportFlags, importFile, type PartyFile } from './exports.js';

interface MatchFlags extends RowSelection, ExportFlags, JsonFlag {
  readonly review?: boolean;
  readonly schema: string;
  readonly out: string;
  readonly seed?: number;
  readonly maxBreaks?: ShareLimit;
  readonly failOn?: readonly 'not-checked'[];
  readonly unmaskedBreaks?: boolean;
  readonly verbose?: boolean;
}

/** The one file beside the parties' folders. */
const MANIFEST_FILE = 'manifest.json';

const HELP = `
An example of a schema (docs/reference/matching-rules.md has the details, and
\`concordat schema ready --help\` lists ready ones):
  { "name": "nostro", "version": 1,
    "fields": { "ref": { "type": "string" }, "day": { "type": "date" },
                "amount": { "type": "decimal", "scale": 2 } },
    "matching": {
      "amount": "amount", "date": "day", "mirror": { "amount": "negate" },
      "passes": [{ "key": ["ref"], "tolerance": { "day": { "days": 2 } } },
                 { "equal": ["amount"], "window": { "day": 3 } }] } }
With more than two files, "counterparty" names the field that holds the other
party's name. \`concordat check --help\` explains how to describe a file.

The verdict is reconciled, has-breaks, not-checked or does-not-balance. Only the
last exits with 1, unless --max-breaks or --fail-on asks for more.

With --state, each run goes on from the one before: open rows wait for their
partners, and a corrected row dissolves its match. The \`breaks\` commands work
on that folder.`;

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
    .option('--seed <n>', 'seed of the keys and salts, to repeat a run (default: random)', wholeNumber(0))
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
  if (flags.review && !flags.state) usageError('--review needs --state, where the decisions are kept');
  const names = partyNames(files);
  expectUsableOutput(names, files, flags);
  const source = readSchemaFile(flags.schema);
  const { schema } = source;
  const parties = await readParties(source, names, files, flags, progress);
  for (const party of parties) expectPairsWithinLimit(party, names);
  const day = Math.max(0, Number(parseDay(flags.asOf ?? '') ?? Math.floor(wallTime() / 86_400_000)));
  const state = flags.state
    ? await (await import('./state-folder.js')).StateFolder.open(flags.state, schema, names)
    : null;
  try {
    const books =
      state?.books ??
      names.map((name) => new Book(matchingRules(schema), name, new MemoryBookStore('one-period')));
    const importAll = () => parties.map((party, i) => importFile(books[i]!, party, day, flags));
    await state?.takeApprovals(day);
    if (flags.review && state?.hasPolicy)
      usageError('--review: this folder has a policy, so decisions take two people: use `concordat breaks`');
    const imports = state ? state.transaction(importAll) : importAll();
    progress.show('matching');
    const onProgress = ({ done, pairs }: { done: number; pairs: number }) =>
      progress.show(`matching: ${done} of ${counted(pairs, 'pair')}`);
    const options = { schema, seed: flags.seed, onProgress };
    let period = await (state ? state.match(day, options) : matchBooks(books, day, options));
    progress.clear();
    if (state && flags.review && period.agreement)
      period = await (await import('./review.js')).review(state, day, period);
    progress.show('writing the result');
    const findings = findingsOf(schema, parties, period, flags);
    // A failed run writes nothing, so that it cannot replace the files of a successful one.
    const written: OutputFiles = period.agreement ? outputFiles(findings, period, flags) : new Map();
    if (written.size > 0) {
      expectNoRealManifest(flags.out);
      writeDirectory(flags.out, written);
      state?.record(period, day, flags.out);
    }
    progress.clear();
    printSummary({ parties, imports, period, findings, written: [...written.keys()] }, flags);
  } finally {
    await state?.close();
  }
}

/** A finished run. */
interface FinishedMatch {
  readonly parties: readonly PartyFile[];
  readonly imports: readonly ImportSummary[];
  readonly period: SimulatedMatching;
  readonly findings: readonly PartyFindings[];
  readonly written: readonly string[];
}

function printSummary(
  { parties, imports, period, findings, written }: FinishedMatch,
  flags: MatchFlags,
): void {
  const { agreement, pairs, violations, traffic } = period;
  const summary = matchingSummary(findings);
  const read = imports.map((each, i) => ({ name: parties[i]!.name, ...each }));
  const document = {
    version: 1,
    ...summary,
    parties: parties.length,
    agreement,
    pairs,
    bytes: { total: traffic.total.bytes },
    violations,
    read,
    files: written.map((name) => join(flags.out, name)),
    notices: parties.flatMap(({ name, file, exported }) =>
      exported.notices.map((notice) => ({ bank: name, file, text: notice.slice(file.length + 2) })),
    ),
  };
  const files = `${join(flags.out, 'PARTY')}: ${Object.keys(PARTY_FILES).join(', ')}`;
  const lists = {
    read: flags.state ? read.map(importText) : [],
    notices: parties.flatMap(({ exported }) => exported.notices),
    written: written.length > 0 ? files : 'nothing: existing files are unchanged',
    verbose: flags.verbose ?? false,
  };
  printPage(flags, document, (paint) => summaryLines(findings[0]!, summary, lists, paint));
  const failure = violations[0] ?? failureOf(summary, flags);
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
    if (/^\.{0,2}$/.test(name) || name.toLowerCase() === MANIFEST_FILE)
      usageError(`${files[i]}: a party cannot be called "${name}", because its folder has its name`);
  return names;
}

function expectUsableOutput(names: readonly string[], files: readonly string[], flags: MatchFlags): void {
  expectDirectory(flags.out);
  expectNoRealManifest(flags.out);
  for (const name of names) expectDirectory(join(flags.out, name));
  const own = [...Object.keys(PARTY_FILES), PROOFS_FILE, UNMASKED_BREAKS];
  expectNoInput(
    flags.out,
    [MANIFEST_FILE, ...names.flatMap((name) => own.map((file) => join(name, file)))],
    [flags.schema, ...files.map((name) => tryLocate(name)?.from ?? name)],
  );
}

function usableRules({ file, schema }: SchemaFile, parties: number): MatchingRules {
  if (schema.matching === undefined)
    usageError(
      `${file} has no \`matching\` rules: \`concordat match --help\` shows some; for copies of one table, use \`concordat reconcile\``,
    );
  const rules = matchingRules(schema);
  if (rules.counterparty === null && parties > 2)
    usageError(
      `${file}: with more than two files, matching.counterparty must name the field with the other party`,
    );
  return rules;
}

async function readParties(
  source: SchemaFile,
  names: readonly string[],
  files: readonly string[],
  flags: MatchFlags,
  progress: Progress,
): Promise<PartyFile[]> {
  usableRules(source, names.length);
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
  return results.map(({ bank, file, table }, i) => ({
    ...declarations[i]!,
    name: bank,
    file,
    exported: table!,
  }));
}

/** Refuses a file with more rows for one pair than a period takes, since that pair could not be confirmed. */
function expectPairsWithinLimit(
  { name, file, exported: { rows } }: PartyFile,
  names: readonly string[],
): void {
  const limit = DEFAULT_PAIR_LIMITS.rows;
  if (rows.length <= limit) return;
  for (const other of names.filter((each) => each !== name))
    if (rows.filter(({ counterparty }) => counterparty === other).length > limit)
      usageError(`${file}: more than ${grouped(limit)} rows face ${other}; select fewer with --where`);
}

function findingsOf(
  schema: Schema,
  parties: readonly PartyFile[],
  period: SimulatedMatching,
  { asOf }: MatchFlags,
): PartyFindings[] {
  const members = parties.map(({ name }) => name);
  const accounts = period.parties.flatMap(({ book }) => checkedAccounts(book, members));
  const common = { schema, members, accounts, period: null, today: parseDay(asOf ?? '') ?? undefined };
  return period.parties.map(({ book, coSigned }, i) => {
    const outcomes = coSigned.map(({ outcome }) => outcome);
    const confirmed = outcomes.map(({ counterparty }) => counterparty);
    return partyFindings({ ...common, book, outcomes, confirmed, notices: parties[i]!.exported.notices });
  });
}

function outputFiles(findings: PartyFindings[], period: SimulatedMatching, flags: MatchFlags): OutputFiles {
  const files = new Map<string, string | Iterable<string>>();
  for (const [i, { name, coSigned }] of period.parties.entries()) {
    // A file left by an earlier run is emptied, because it would be mistaken for this run's.
    if (existsSync(join(flags.out, name, UNMASKED_BREAKS))) files.set(join(name, UNMASKED_BREAKS), '');
    const own = [...partyFiles(findings[i]!, flags.unmaskedBreaks), ...signedFiles(findings[i]!, coSigned)];
    for (const [file, content] of own) files.set(join(name, file), content);
  }
  return files.set(MANIFEST_FILE, jsonText(manifestDocument(period.manifest)));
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
