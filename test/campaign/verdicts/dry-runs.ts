// Runs a scenario through `reconcile`, as a function and as a command.

import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { defineSchema, reconcile } from '../../../src/index.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { readCsv } from '../../../src/sources/index.js';
import { Folder } from '../../cli/folder.js';
import { judgeProposals } from './advice.js';
import { banksWith, entryOf, judge, judgeVerdict, judgeWords, type Told, toldBy } from './judge.js';
import {
  FIELDS,
  type Files,
  hasBreak,
  isLone,
  keysOf,
  lacksWholeBank,
  lineOf,
  type Table,
} from './oracle.js';
import { filesOf, nameOf, type Scenario, schemaOf } from './scenario.js';

export const objectsOf = (table: Table) => [...table].map(([id, cells]) => ({ id, ...cells }));

/** Parses a CSV file into objects by column name. */
export function recordsOf(text: string): Record<string, string>[] {
  const [header, ...lines] = Array.from(parseCsv(text), ({ cells }) => cells);
  return lines.map((cells) => Object.fromEntries(header!.map((name, i) => [name, cells[i]!])));
}

/** Returns the row that the careless bank's file has in addition, with the cause under which it must be listed. */
function lossOf({ carelessBank, absence }: Scenario, files: Files) {
  if (carelessBank === undefined) return null;
  const bank = nameOf(carelessBank);
  if (absence === 'abstain') return { bank, cause: 'skipped', line: '99999,9OOO,EUR,2026-03-02\n' };
  const [first] = files.get(bank)!;
  return first ? { bank, cause: 'repeated', line: `${first[0]},${lineOf(first[1])}\n` } : null;
}

function csvOf(bank: string, table: Table, loss: ReturnType<typeof lossOf>): string {
  const lines = [...table].map(([key, cells]) => `${key},${lineOf(cells)}\n`);
  return `id,${FIELDS}\n${lines.join('')}${loss?.bank === bank ? loss.line : ''}`;
}

function* judgeDryRun(scenario: Scenario, files: Files, told: Told): Generator<string> {
  for (const bank of banksWith(told, 'left-out')) yield `inputs: ${bank} was left out`;
  const loss = lossOf(scenario, files);
  const listed = told.notCompared.filter(({ cause }) => cause === 'skipped' || cause === 'repeated');
  if (!isDeepStrictEqual(listed, loss ? [{ bank: loss.bank, keys: 1, cause: loss.cause }] : []))
    yield `notCompared: the lost rows are listed as ${JSON.stringify(listed)}`;
  yield* judge(scenario, files, told);
  yield* judgeVerdict(scenario, files, told, loss !== null);
}

/** Reconciles twice, with another seed and the files in reverse order. Both runs must give the oracle's result. */
export async function throughLibrary(scenario: Scenario): Promise<string[]> {
  const { faults, profile, rateLimit, seed } = scenario;
  const files = filesOf(scenario, 0);
  const schema = defineSchema(schemaOf(scenario) as never);
  const loss = lossOf(scenario, files);
  const read = (file: string, table: Table) =>
    readCsv(schema, Buffer.from(csvOf(file, table, loss)), { file, skipBadRows: true }).dataset;
  const banks = [...files].map(([id, table]) => ({
    id,
    dataset: id === loss?.bank ? read(id, table) : objectsOf(table),
  }));
  const options = {
    schema,
    faults,
    profile,
    ...(rateLimit && { disclosureRateLimit: rateLimit }),
  };
  const violations: string[] = [];
  for (const [i, datasets] of [banks, banks.toReversed()].entries()) {
    const result = await reconcile({ ...options, datasets, seed: seed + i } as never);
    violations.push(...judgeDryRun(scenario, files, toldBy(result)));
  }
  return violations;
}

/** Runs the built command line. Tests pass a faster function. */
export const spawnCommand = async (cwd: string, ...args: string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [resolve('dist/cli/main.js'), ...args], {
    cwd,
    encoding: 'utf8',
  });
  return { code: status, stdout, stderr };
};

/** Writes each bank's file as CSV, and returns the paths. */
function writeFiles(folder: Folder, files: Files, loss: ReturnType<typeof lossOf> = null): string[] {
  return [...files].map(([bank, table]) => folder.write(`${bank}.csv`, csvOf(bank, table, loss)));
}

/** Changes a header in one of the folder's files. The read must then stop, and name that column. */
async function judgeRenaming(folder: Folder, bank: string, run: () => ReturnType<typeof spawnCommand>) {
  const schema = JSON.parse(folder.text('schema.json'));
  schema.fields.currency = { type: 'string', optional: true, empty: 'abstain' };
  folder.write('schema.json', schema);
  folder.write(`${bank}.csv`, folder.text(`${bank}.csv`).replace('currency', 'ccy'));
  const { code, stderr } = await run();
  const isTold = code === 2 && stderr.includes('"ccy"');
  return isTold ? [] : [`gates: the currencies of ${bank} were not read, and the exit code is ${code}`];
}

/** Runs the command with its default gate, and with one other gate each for its JSON and for its summary. */
export async function throughCommand(scenario: Scenario, run = spawnCommand): Promise<string[]> {
  const { faults, profile, rateLimit, seed, renamingBank } = scenario;
  const files = filesOf(scenario, 0);
  const folder = new Folder();
  try {
    const loss = lossOf(scenario, files);
    const paths = writeFiles(folder, files, loss);
    folder.write('schema.json', schemaOf(scenario));
    const limit = rateLimit ? ` --disclosure-rate-limit ${rateLimit}` : '';
    const args = [
      ...`reconcile --schema schema.json -f ${faults} --profile ${profile} --seed ${seed}${limit}`.split(' '),
      ...(loss ? ['--skip-bad-rows'] : []),
      ...paths,
    ];
    const ungated = await run(folder.path, ...args);
    const json = await run(folder.path, ...args, '--json', '--max-breaks', '0');
    const summarise = () => run(folder.path, ...args, '--fail-on', 'not-compared');
    const summary = await summarise();
    if (!json.stdout) return [`command: ${json.stderr}`];
    // The command also shows a repeated row as a break, which is no part of the sealed result.
    const sealed = recordsOf(folder.text('out/breaks.csv')).filter(
      ({ reason }) => !reason!.includes('is repeated'),
    );
    const { isClean, notCompared } = JSON.parse(json.stdout);
    const told = {
      isClean,
      rows: new Map(recordsOf(folder.text('out/reconciled.csv')).map(entryOf)),
      breaks: sealed.map((each) => ({
        key: each.key_text!,
        field: each.field!,
        dissenters: each.dissenters!.match(/bank-\d/g) ?? [],
      })),
      notCompared,
    };
    const isPartial = told.notCompared.length > 0;
    const isBroken = [...keysOf(files)].some((key) => hasBreak(scenario, files, key));
    const hasLoneKey = scenario.absence === 'abstain' && [...keysOf(files)].some((key) => isLone(files, key));
    // A file whose only row is unreadable is no day without rows.
    const lacksBank = lacksWholeBank(files) || (loss !== null && keysOf(files).size === 0);
    const codes = [ungated.code, json.code, summary.code];
    const failures = [lacksBank, isBroken || isPartial, lacksBank || isPartial || hasLoneKey];
    return [
      ...judgeDryRun(scenario, files, told),
      ...(isClean === (json.code === 0)
        ? []
        : [`gates: isClean is ${isClean}, and the exit code ${json.code}`]),
      ...judgeWords(summary.stdout, told),
      ...judgeWords(folder.text('out/report.html'), told),
      // A skipped row is listed with the remedy for its refusal, which may lose something.
      ...(loss ? [] : judgeProposals(summary.stdout + folder.text('out/report.html'))),
      ...(isBroken && /Breaks +none/.test(summary.stdout) ? ['words: the summary has no breaks'] : []),
      ...(isDeepStrictEqual(codes, failures.map(Number)) ? [] : [`gates: the exit codes are ${codes}`]),
      ...(renamingBank === undefined ? [] : await judgeRenaming(folder, nameOf(renamingBank), summarise)),
    ];
  } finally {
    folder.remove();
  }
}

/**
 * Runs `schema infer`, accepts its proposals, and reconciles the files. The breaks must then be the differences that a plain
 * diff finds. The scenario's own terms do not apply.
 */
export async function throughInference(scenario: Scenario, run = spawnCommand): Promise<string[]> {
  const files = filesOf(scenario, 0);
  const folder = new Folder();
  try {
    const paths = writeFiles(folder, files);
    const inferred = await run(folder.path, 'schema', 'infer', ...paths);
    if (inferred.code !== 0) return [`inference: ${inferred.stderr}`];
    const proposal = JSON.parse(inferred.stdout);
    // Files without rows suggest no key, and the user then has to name one.
    const key = proposal.key.length > 0 ? proposal.key : ['id'];
    folder.write('schema.json', { ...proposal, key, questions: [] });
    const options = ['--schema', 'schema.json', '--seed', String(scenario.seed), '--max-breaks', '0'];
    const { code, stdout, stderr } = await run(folder.path, 'reconcile', ...options, ...paths);
    if (!stdout) return [`command: ${stderr}`];
    return [...judgeByDiff(files, recordsOf(folder.text('out/breaks.csv')), code), ...judgeProposals(stdout)];
  } finally {
    folder.remove();
  }
}

function* judgeByDiff(
  files: Files,
  breaks: readonly Record<string, string>[],
  exitCode: number | null,
): Generator<string> {
  const keys = [...keysOf(files)];
  const differs = (key: string) =>
    new Set([...files.values()].map((table) => lineOf(table.get(key)))).size > 1;
  for (const key of keys) {
    const own = breaks.filter(({ key_text }) => key_text === key);
    const holders = [...files].flatMap(([bank, table]) => (table.has(key) ? bank : []));
    const isListed = own.some((each) => each.about === 'existence' && each.holders === holders.join(';'));
    if (holders.length < files.size && !isListed)
      yield `breaks: only ${holders} hold key ${key}, and no break says so`;
    else if (differs(key) !== own.length > 0) yield `breaks: key ${key} has ${own.length}`;
  }
  const mustFail = keys.length === 0 || keys.some(differs);
  if (exitCode !== Number(mustFail)) yield `gates: the exit code is ${exitCode}`;
}
