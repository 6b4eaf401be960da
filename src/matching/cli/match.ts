import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  asOfOption,
  commandLine,
  type ShareLimit,
  shareLimit,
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
import { label } from '../../report/text/layout.js';
import { counted, grouped } from '../../report/text/numbers.js';
import type { Paint } from '../../report/text/paint.js';
import { printable } from '../../report/text/printable.js';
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
import { DEFAULT_PAIR_LIMITS } from '../core/pair/session.js';
import { setupHints } from '../report/hints.js';
import { PARTY_FILES, partyFiles, UNMASKED_BREAKS } from '../report/party-files.js';
import { maskedAmount, maskedRole } from '../report/party-period.js';
import { type MatchingSummary, matchingCounts, summaryLines } from '../report/summary.js';
import { matchBooks } from '../sim/simulate-matching.js';
import type { SimulatedMatching } from '../sim/types.js';
import { addExportOptions, declarationsOf, type ExportFlags, importFile, type PartyFile } from './exports.js';

interface MatchFlags extends RowSelection, ExportFlags, JsonFlag {
  readonly review?: boolean;
  readonly schema: string;
  readonly out: string;
  readonly seed?: number;
  readonly maxBreaks?: ShareLimit;
  readonly unmaskedBreaks?: boolean;
}

/** The files beside the parties' folders, each with the description that the terminal shows. */
const COMMON_FILES: Readonly<Record<string, string>> = {
  'manifest.json': 'the parties’ keys, for `concordat verify`',
};

/** The most notices that the terminal shows. */
const MAX_NOTICES = 10;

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
    .option('--unmasked-breaks', `also write ${UNMASKED_BREAKS}, with sensitive values`)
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
    // A failed run writes nothing, so that it cannot replace the files of a successful one.
    const written: OutputFiles = period.agreement ? outputFiles(schema, parties, period, flags) : new Map();
    if (written.size > 0) {
      expectNoRealManifest(flags.out);
      writeDirectory(flags.out, written);
      state?.record(period, day, flags.out);
    }
    progress.clear();
    printSummary({ parties, imports, period, written: [...written.keys()] }, flags);
  } finally {
    await state?.close();
  }
}

/** A finished run. */
interface FinishedMatch {
  readonly parties: readonly PartyFile[];
  readonly imports: readonly ImportSummary[];
  readonly period: SimulatedMatching;
  readonly written: readonly string[];
}

function printSummary({ parties, imports, period, written }: FinishedMatch, flags: MatchFlags): void {
  const { schema } = period.manifest;
  const results = period.parties.map((party) => ({
    ...party,
    outcomes: party.coSigned.map(({ outcome }) => outcome),
  }));
  const summary: MatchingSummary = {
    version: 1,
    parties: parties.length,
    agreement: period.agreement,
    pairs: period.pairs,
    ...matchingCounts(results),
    bytes: { total: period.traffic.total.bytes },
    violations: period.violations,
    hints: setupHints(matchingRules(schema), results),
  };
  const notices = parties.flatMap(({ name, file, exported }) =>
    exported.notices.map((notice) => ({ bank: name, file, text: notice.slice(file.length + 2) })),
  );
  const read = imports.map((each, i) => ({ name: parties[i]!.name, ...each }));
  const document = { ...summary, read, files: written.map((name) => join(flags.out, name)), notices };
  printPage(flags, document, (paint) => [
    ...summaryLines(schema.name, matchingRules(schema), summary, paint),
    '',
    ...(flags.state
      ? [...read.flatMap((each, i) => label(i === 0 ? 'Read' : '', importText(each), paint)), '']
      : []),
    ...noticeLines(parties, paint),
    ...writtenLines(written.length > 0 ? flags.out : null, paint),
  ]);
  const failure = period.violations[0] ?? imbalanceOf(period) ?? excessOfBreaks(summary, flags);
  if (failure === null) return;
  warn(failure);
  process.exitCode = 1;
}

const importText = ({
  name,
  added,
  amended,
  cancelled,
  isRepeat,
}: ImportSummary & { name: string }): string =>
  isRepeat
    ? `${name}: skipped, because this file was read before`
    : `${name}: ${counted(added, 'new row')}, ${grouped(amended)} amended, ${grouped(cancelled)} cancelled`;

/** Names the parties after their files. Each name must also be usable for a folder in the result. */
function partyNames(files: readonly string[]): string[] {
  if (files.length < 2) usageError('matching takes the files of at least two parties');
  if (files.length > MAX_BANKS) usageError(`matching takes the files of at most ${MAX_BANKS} parties`);
  const names = bankNames(files);
  for (const [i, name] of names.entries())
    if (/^\.{0,2}$/.test(name) || Object.hasOwn(COMMON_FILES, name.toLowerCase()))
      usageError(`${files[i]}: a party cannot be called "${name}", because its folder has its name`);
  return names;
}

function expectUsableOutput(names: readonly string[], files: readonly string[], flags: MatchFlags): void {
  expectDirectory(flags.out);
  expectNoRealManifest(flags.out);
  for (const name of names) expectDirectory(join(flags.out, name));
  const own = [...Object.keys(PARTY_FILES), UNMASKED_BREAKS];
  expectNoInput(
    flags.out,
    [...Object.keys(COMMON_FILES), ...names.flatMap((name) => own.map((file) => join(name, file)))],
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

function outputFiles(
  schema: Schema,
  parties: readonly PartyFile[],
  period: SimulatedMatching,
  { out, asOf, unmaskedBreaks }: MatchFlags,
): OutputFiles {
  const members = parties.map(({ name }) => name);
  const balances = period.parties.map(({ book }) => book.checks());
  const files = new Map<string, string | Iterable<string>>();
  for (const [i, { name, exported }] of parties.entries()) {
    const { book, coSigned } = period.parties[i]!;
    const own = partyFiles(
      {
        schema,
        book,
        members,
        period: null,
        pairs: coSigned,
        today: parseDay(asOf ?? '') ?? undefined,
        balances: balances[i],
        theirBalances: parties.length === 2 ? balances[1 - i] : [],
        notices: exported.notices,
      },
      { unmaskedBreaks },
    );
    // A file left by an earlier run is emptied, because it would be mistaken for this run's.
    if (!own.has(UNMASKED_BREAKS) && existsSync(join(out, name, UNMASKED_BREAKS)))
      own.set(UNMASKED_BREAKS, '');
    for (const [file, content] of own) files.set(join(name, file), content);
  }
  return files.set('manifest.json', jsonText(manifestDocument(period.manifest)));
}

function noticeLines(parties: readonly PartyFile[], paint: Paint): string[] {
  const notices = parties.flatMap(({ exported }) => exported.notices);
  const shown = notices.slice(0, MAX_NOTICES);
  if (shown.length < notices.length)
    shown.push(`and ${grouped(notices.length - shown.length)} more; --json lists all`);
  const lines = shown.flatMap((notice, i) => label(i === 0 ? 'Notices' : '', notice, paint));
  return lines.length > 0 ? [...lines, ''] : [];
}

function writtenLines(out: string | null, paint: Paint): string[] {
  if (out === null) return label('Written', 'nothing: existing files are unchanged', paint);
  const list = (files: Readonly<Record<string, string>>): string[] =>
    Object.entries(files).map(([name, purpose]) => `  ${name.padEnd(16)} ${purpose}`);
  return [
    join(out, 'PARTY'),
    ...list({ ...PARTY_FILES, 'pair-….json': 'each co-signed result, for `concordat verify`' }),
    out,
    ...list(COMMON_FILES),
  ].map((line, i) => `${label(i === 0 ? 'Written' : '', '', paint).join('')}${printable(line)}`);
}

function excessOfBreaks({ perParty, rows }: MatchingSummary, { maxBreaks }: MatchFlags): string | null {
  if (maxBreaks && rows.total > 0 && rows.outsideConsortium === rows.total)
    return 'no row faces one of the parties, so --max-breaks cannot be met';
  const total = perParty.reduce((sum, { rows }) => sum + rows, 0);
  const open = perParty.reduce((sum, { reconciled }) => sum - reconciled, total);
  if (!maxBreaks?.(open, total)) return null;
  return `${grouped(open)} of ${counted(total, 'row')} stay open, more than --max-breaks ${maxBreaks.text} allows`;
}

function imbalanceOf({ parties }: SimulatedMatching): string | null {
  for (const { name, book } of parties) {
    const { rules } = book;
    const check = book.checks().find(({ unexplained }) => unexplained);
    if (!check) continue;
    const account = [name, maskedRole(rules, rules.account, check.account)].join(' ').trim();
    return `the closing balance of ${account} is ${maskedAmount(rules, check.unexplained, check.currency)} off its book: is a statement or a row missing, or counted twice?`;
  }
  return null;
}
