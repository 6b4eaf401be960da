// Runs a scenario through `reconcile`, as a function and as a command.
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { defineSchema, reconcile } from '../../../src/index.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { Folder } from '../../cli/folder.js';
import { banksWith, entryOf, judge, judgeWords, type Told, toldBy } from './judge.js';
import { FIELDS, type Files, hasBreak, keysOf, lineOf, type Table } from './oracle.js';
import { filesOf, nameOf, type Scenario, schemaOf } from './scenario.js';

export const objectsOf = (table: Table) => [...table].map(([id, cells]) => ({ id, ...cells }));

/** Parses a CSV file into objects by column name. */
export function recordsOf(text: string): Record<string, string>[] {
  const [header, ...lines] = Array.from(parseCsv(text), ({ cells }) => cells);
  return lines.map((cells) => Object.fromEntries(header!.map((name, i) => [name, cells[i]!])));
}

function* judgeDryRun(scenario: Scenario, files: Files, told: Told): Generator<string> {
  for (const bank of banksWith(told, 'left-out')) yield `inputs: ${bank} was left out`;
  yield* judge(scenario, files, told);
}

/** Reconciles twice, with another seed and the files in reverse order. Both runs must give the oracle's result. */
export async function throughLibrary(scenario: Scenario): Promise<string[]> {
  const { faults, profile, rateLimit, seed } = scenario;
  const files = filesOf(scenario, 0);
  const banks = [...files].map(([id, table]) => ({ id, dataset: objectsOf(table) }));
  const options = {
    schema: defineSchema(schemaOf(scenario) as never),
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
const spawnCommand = async (cwd: string, ...args: string[]) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [resolve('dist/cli/main.js'), ...args], {
    cwd,
    encoding: 'utf8',
  });
  return { code: status, stdout, stderr };
};

/** Changes a header in one of the folder's files. That column is then not read, so no gate may pass. */
async function judgeRenaming(folder: Folder, bank: string, run: () => ReturnType<typeof spawnCommand>) {
  const schema = JSON.parse(folder.text('schema.json'));
  schema.fields.currency = { type: 'string', optional: true, empty: 'abstain' };
  folder.write('schema.json', schema);
  folder.write(`${bank}.csv`, folder.text(`${bank}.csv`).replace('currency', 'ccy'));
  const { code, stdout } = await run();
  const isTold = code === 1 && !stdout.includes('✔ agreed') && /whether\s+currency\s+has/.test(stdout);
  return isTold ? [] : [`gates: the currencies of ${bank} were not read, and the exit code is ${code}`];
}

/** Runs the command with a gate, for its JSON and for its summary. */
export async function throughCommand(scenario: Scenario, run = spawnCommand): Promise<string[]> {
  const { faults, profile, rateLimit, seed, renamingBank } = scenario;
  const files = filesOf(scenario, 0);
  const folder = new Folder();
  try {
    const paths = [...files].map(([bank, table]) =>
      folder.write(
        `${bank}.csv`,
        `id,${FIELDS}\n${[...table].map(([key, cells]) => `${key},${lineOf(cells)}\n`).join('')}`,
      ),
    );
    folder.write('schema.json', schemaOf(scenario));
    const limit = rateLimit ? ` --disclosure-rate-limit ${rateLimit}` : '';
    const args = [
      ...`reconcile --schema schema.json -f ${faults} --profile ${profile} --seed ${seed}${limit}`.split(' '),
      ...paths,
    ];
    const json = await run(folder.path, ...args, '--json', '--max-breaks', '0');
    const summarise = () => run(folder.path, ...args, '--fail-on', 'not-compared');
    const summary = await summarise();
    if (!json.stdout) return [`command: ${json.stderr}`];
    const told = {
      rows: new Map(recordsOf(folder.text('out/reconciled.csv')).map(entryOf)),
      breaks: recordsOf(folder.text('out/breaks.csv')).map((each) => ({
        key: each.key_text!,
        field: each.field!,
        dissenters: each.dissenters!.match(/bank-\d/g) ?? [],
      })),
      notCompared: JSON.parse(json.stdout).notCompared,
    };
    const isPartial = told.notCompared.length > 0;
    const isBroken = [...keysOf(files)].some((key) => hasBreak(scenario, files, key));
    const codes = [json.code, summary.code];
    return [
      ...judgeDryRun(scenario, files, told),
      ...judgeWords(summary.stdout, told),
      ...judgeWords(folder.text('out/report.html'), told),
      ...(isBroken && /Breaks +none/.test(summary.stdout) ? ['words: the summary has no breaks'] : []),
      ...(isDeepStrictEqual(codes, [isBroken || isPartial, isPartial].map(Number))
        ? []
        : [`gates: the exit codes are ${codes}`]),
      ...(renamingBank === undefined ? [] : await judgeRenaming(folder, nameOf(renamingBank), summarise)),
    ];
  } finally {
    folder.remove();
  }
}
