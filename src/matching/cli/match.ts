import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  type Assignment,
  asOfOption,
  assignments,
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
import { listedNames } from '../../data/resolve/bank-names.js';
import { parseDay } from '../../data/schema/date.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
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
import type { Book } from '../../sources/book.js';
import { readSchemaFile, type SchemaFile } from '../../sources/schema-file.js';
import { usageError } from '../../system/errors.js';
import { expectDirectory, expectNoInput, type OutputFiles, writeDirectory } from '../../system/output.js';
import { DEFAULT_PAIR_LIMITS } from '../core/pair/session.js';
import type { BookRow } from '../core/types.js';
import { setupHints } from '../report/hints.js';
import { PARTY_FILES, partyFiles, UNMASKED_BREAKS } from '../report/party-files.js';
import { type MatchingSummary, matchingCounts, summaryLines } from '../report/summary.js';
import { simulateMatching } from '../sim/simulate-matching.js';
import { MATCHING_ADVERSARIES, type MatchingAdversary, type SimulatedMatching } from '../sim/types.js';

interface MatchFlags extends RowSelection, JsonFlag {
  readonly schema: string;
  readonly out: string;
  readonly adversary?: readonly Assignment[];
  readonly seed?: number;
  readonly maxBreaks?: ShareLimit;
  readonly unmaskedBreaks?: boolean;
}

/** A party and what was read from its file. */
interface Party {
  readonly name: string;
  readonly file: string;
  readonly book: Book;
  /** The rows of the book. The id of each is its index. */
  readonly rows: readonly BookRow[];
}

/** The files beside the parties' folders, each with the description that the terminal shows. */
const COMMON_FILES: Readonly<Record<string, string>> = {
  'seal.json': 'the dry run’s seal, for `concordat verify`',
  'manifest.json': 'the parties’ keys, also for `verify`',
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

A Byzantine party can spoil only its own pairs. With fewer than four parties,
it can also prevent the seal. The adversaries:
  silent              sends nothing
  change-rows         commits to its rows, and then sends others
  flood               sends noise, repetitions and oversized messages
  withhold-signature  takes the other party's signature, and keeps its own
  two-results         signs one result for a pair, and states another
  block-close         tries to close the period without the honest parties`;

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
    .option(
      '--adversary <party=name>',
      'make a party Byzantine, with an adversary from the list below; may be repeated',
      assignments,
    )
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
  const names = partyNames(files);
  const adversaries = adversariesOf(names, flags);
  expectUsableOutput(names, files, flags);
  const source = readSchemaFile(flags.schema);
  const { schema } = source;
  const parties = await readParties(source, names, files, flags, progress);
  for (const party of parties) expectPairsWithinLimit(party, names);
  progress.show('matching');
  const period = await simulateMatching({
    schema,
    books: new Map(parties.map(({ name, rows }) => [name, rows])),
    adversaries,
    seed: flags.seed,
    onProgress: ({ done, pairs }) => progress.show(`matching: ${done} of ${counted(pairs, 'pair')}`),
  });
  const partyResults = period.parties.map((party, i) => ({ ...party, rows: parties[i]!.rows }));
  const summary: MatchingSummary = {
    version: 1,
    parties: parties.length,
    agreement: period.agreement,
    pairs: period.pairs,
    ...matchingCounts(partyResults),
    bytes: { total: period.traffic.total.bytes },
    violations: period.violations,
    hints: setupHints(matchingRules(schema), partyResults),
  };
  // A failed run writes nothing, so that it cannot replace the files of a successful one.
  const isSound = period.agreement && period.violations.length === 0;
  progress.show('writing the result');
  const written: OutputFiles = isSound ? outputFiles(schema, parties, period, flags) : new Map();
  if (isSound) {
    expectNoRealManifest(flags.out);
    writeDirectory(flags.out, written);
  }
  progress.clear();
  const notices = parties.flatMap(({ name, file, book }) =>
    book.notices.map((notice) => ({ bank: name, file, text: notice.slice(file.length + 2) })),
  );
  const document = { ...summary, files: [...written.keys()].map((name) => join(flags.out, name)), notices };
  printPage(flags, document, (paint) => [
    ...summaryLines(schema.name, matchingRules(schema), summary, paint),
    '',
    ...noticeLines(parties, paint),
    ...writtenLines(isSound ? flags.out : null, paint),
  ]);
  const failure = isSound ? excessOfBreaks(summary, flags) : failureOf(period, adversaries.size);
  if (failure === null) return;
  warn(failure);
  process.exitCode = 1;
}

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

function adversariesOf(
  names: readonly string[],
  { adversary = [] }: MatchFlags,
): Map<string, MatchingAdversary> {
  if (adversary.length === names.length) usageError('--adversary: at least one party must be honest');
  return new Map(
    adversary.map(({ bank, adversary: name }) => {
      if (!names.includes(bank))
        usageError(`--adversary: no party is called "${bank}"; there are ${listedNames(names)}`);
      const known =
        MATCHING_ADVERSARIES.find((each) => each === name) ??
        usageError(
          `--adversary: no adversary of matching is called "${name}"; there are ${MATCHING_ADVERSARIES.join(', ')}`,
        );
      return [bank, known];
    }),
  );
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
): Promise<Party[]> {
  const { counterparty } = usableRules(source, names.length);
  const selected = applySelection(tableFiles(files, names, source), source.schema, flags);
  const results = await readBookFiles(source.schema, selected, progress.show);
  const { schema, asOf, where } = flags;
  expectReadable(results, commandLine('check', { schema, asOf, where }, files));
  return results.map(({ bank, file, table }, party) => ({
    name: bank,
    file,
    book: table!,
    rows: table!.rows.map((values, index) => ({
      id: String(index),
      counterparty: counterparty === null ? names[1 - party]! : (values[counterparty] as string),
      values,
    })),
  }));
}

/** Refuses a file with more rows for one pair than a period takes, since that pair could not be confirmed. */
function expectPairsWithinLimit({ name, file, rows }: Party, names: readonly string[]): void {
  const limit = DEFAULT_PAIR_LIMITS.rows;
  if (rows.length <= limit) return;
  for (const other of names.filter((each) => each !== name))
    if (rows.filter(({ counterparty }) => counterparty === other).length > limit)
      usageError(`${file}: more than ${grouped(limit)} rows face ${other}; select fewer with --where`);
}

function outputFiles(
  schema: Schema,
  parties: readonly Party[],
  period: SimulatedMatching,
  { out, asOf, unmaskedBreaks }: MatchFlags,
): OutputFiles {
  const members = parties.map(({ name }) => name);
  const files = new Map<string, string | Iterable<string>>();
  for (const [i, { name, book, rows }] of parties.entries()) {
    const own = partyFiles(
      {
        schema,
        party: name,
        members,
        period: null,
        outcomes: period.parties[i]!.outcomes,
        sealed: period.parties[i]!.end ?? { seal: null, completed: [] },
        rows,
        today: parseDay(asOf ?? '') ?? undefined,
        balances: book.balances,
        theirBalances: parties.length === 2 ? parties[1 - i]!.book.balances : [],
        notices: book.notices,
        lineOf: ({ id }) => book.lines[Number(id)]!,
      },
      { unmaskedBreaks },
    );
    // A file left by an earlier run is emptied, because it would be mistaken for this run's.
    if (!own.has(UNMASKED_BREAKS) && existsSync(join(out, name, UNMASKED_BREAKS)))
      own.set(UNMASKED_BREAKS, '');
    for (const [file, content] of own) files.set(join(name, file), content);
  }
  files.set('seal.json', jsonText(period.seal));
  return files.set('manifest.json', jsonText(manifestDocument(period.manifest)));
}

function noticeLines(parties: readonly Party[], paint: Paint): string[] {
  const notices = parties.flatMap(({ book }) => book.notices);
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
  return [join(out, 'PARTY'), ...list(PARTY_FILES), out, ...list(COMMON_FILES)].map(
    (line, i) => `${label(i === 0 ? 'Written' : '', '', paint).join('')}${printable(line)}`,
  );
}

function excessOfBreaks({ perParty }: MatchingSummary, { maxBreaks }: MatchFlags): string | null {
  const total = perParty.reduce((sum, { rows }) => sum + rows, 0);
  const open = perParty.reduce((sum, { reconciled }) => sum - reconciled, total);
  if (!maxBreaks?.(open, total)) return null;
  return `${grouped(open)} of ${counted(total, 'row')} stay open, more than --max-breaks ${maxBreaks.text} allows`;
}

function failureOf({ agreement, violations, manifest }: SimulatedMatching, byzantine: number): string {
  const failure = agreement
    ? counted(violations.length, 'violation of a guarantee', 'violations of guarantees')
    : 'the period was not sealed';
  if (byzantine <= manifest.faults) return failure;
  return `${failure}: ${manifest.size} parties tolerate ${counted(manifest.faults, 'Byzantine party', 'Byzantine parties')}, not ${byzantine}`;
}
