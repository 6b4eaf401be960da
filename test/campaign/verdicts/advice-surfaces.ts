// The places where a user gets advice: a dry run, the command with its refusals, the questions of inference, and a node's report.
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dryRun } from '../../../src/cli/dry-run.js';
import { defineSchema } from '../../../src/index.js';
import { differencesOf } from '../../../src/report/model/differences.js';
import { NO_FINDINGS } from '../../../src/report/text/findings.js';
import { nextSteps } from '../../../src/report/text/next-steps.js';
import { Cluster } from '../../../src/testing/cluster.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import type { Run } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { writeTable } from '../../sources/forms.js';
import { type AdviceVerdict, followAdvice, type Round, type Settings } from './advice.js';
import { recordsOf } from './dry-runs.js';
import { advanceUntil, prepareNodes, reportOf } from './nodes.js';
import type { NoisyFile, NoisyFiles, SchemaJson } from './noisy-files.js';

/** Returns a file's rows as a program passes them, with only the fields that the schema still has. */
const objectsOf = ({ rows }: NoisyFile, { fields }: SchemaJson) =>
  rows.map((row) => Object.fromEntries(Object.keys(fields).map((name) => [name, row[name] || null])));

/** Follows the advice of dry runs in this process, as the summary words it for all banks and for each single one. */
export function adviceOfDryRun(noisy: NoisyFiles): Promise<AdviceVerdict> {
  const { files, seed } = noisy;
  const readers = [null, files[seed % files.length]!.bank];
  const run = async ({ schema }: Settings): Promise<Round> => {
    const datasets = files.map((file) => ({ id: file.bank, dataset: objectsOf(file, schema) }));
    const options = { schema: defineSchema(schema as never), datasets, seed };
    const outcomes = [];
    for (const reportOf of readers) {
      outcomes.push(await dryRun({ ...options, ...(reportOf && { reportOf }) } as never));
    }
    return {
      texts: outcomes.flatMap((outcome, i) =>
        nextSteps(outcome.report, {
          ...NO_FINDINGS,
          differences: differencesOf(outcome),
          reportOf: readers[i]!,
        }),
      ),
      breaks: outcomes[0]!.breaks.map(({ key, field }) => ({ key: key ?? '', field: field ?? '' })),
    };
  };
  return followAdvice({ ...noisy, files: files.map(({ header, ...file }) => file) }, run, true);
}

/** Runs the built command line in this process. Each seed needs several runs, and loading the program would take most of each. */
async function runInProcess(cwd: string, ...args: string[]): Promise<Run> {
  const { run } = await import(pathToFileURL(resolve('dist/cli/program.js')).href);
  const written = { stdout: '', stderr: '' };
  const writers = (['stdout', 'stderr'] as const).map((name) => ({ name, write: process[name].write }));
  const home = process.cwd();
  process.chdir(cwd);
  for (const { name } of writers) {
    process[name].write = (text) => {
      written[name] += String(text);
      return true;
    };
  }
  try {
    return { code: await run(args), ...written };
  } finally {
    for (const { name, write } of writers) process[name].write = write;
    process.chdir(home);
    process.exitCode = undefined;
  }
}

/** The types of the columns in a workbook or a database. The others are texts. */
const MONEY = 'decimal(18,2)';
const STORED_TYPES: Record<string, string> = { booked: 'date', debit: MONEY, credit: MONEY, amount: MONEY };

/** Writes a bank's export, and returns its name for the command line. */
async function writeFile(folder: Folder, { bank, format, rows, header }: NoisyFile, isTyped: boolean) {
  const names = Object.keys(rows[0]!);
  const cells = rows.map((row) => names.map((name) => row[name] || null));
  const name = `${bank}.${format}`;
  if (format !== 'csv') {
    const types = Object.fromEntries(names.map((each) => [each, (isTyped && STORED_TYPES[each]) || 'text']));
    await writeTable(folder.at(name), { types, rows: cells });
    return format === 'duckdb' ? `${name}#book` : name;
  }

  // The amount is the last column.
  const lines = [names, ...cells];
  if (header === 'renamed') names.splice(-1, 1, 'sum');
  if (header === 'shifted') {
    names.push('');
    for (const row of cells) row.splice(-1, 0, null);
  }
  folder.write(name, lines.map((line) => `${line.join()}\n`).join(''));
  return name;
}

/** Returns the steps under "What to do next" in a `report.html`. */
function stepsIn(page: string): string[] {
  const [, list] = /<ol class="next">(.*?)<\/ol>/s.exec(page)!;
  return [...list!.matchAll(/<li>(.*?)<\/li>/gs)].map(([, step]) =>
    step!.replace(/&quot;|&#34;/g, '"').replaceAll('&#39;', "'"),
  );
}

/** Runs `reconcile` under these settings. The summary must have the same advice as the report. */
async function reconcileIn(folder: Folder, args: string[], settings: Settings, run: typeof runInProcess) {
  folder.write('schema.json', settings.schema);
  for (const [bank, dialect] of settings.dialects) folder.write(`${bank}.dialect.json`, dialect);
  const ignoring = settings.ignored.size > 0 ? ['--ignore', [...settings.ignored].join()] : [];
  const { code, stdout, stderr } = await run(folder.path, 'reconcile', ...ignoring, ...args);
  if (code === 2 && /lacks the column|no column|no header/.test(stderr))
    return { texts: [stderr], breaks: null };
  if (code !== 0) throw new Error(stderr);

  const texts = stepsIn(folder.text('out/report.html'));
  const summary = stdout.replace(/\s+/g, ' ');
  const missing = texts.find((text) => /^(Consider|Check the field)/.test(text) && !summary.includes(text));
  if (missing) throw new Error(`only the report says "${missing}"`);
  const breaks = recordsOf(folder.text('out/breaks.csv')).map(({ key_text, field }) => ({
    key: key_text!,
    // Inference gives a renamed or nameless column a field of its own, in which an error in the amounts may show.
    field: field!.replace(/^(sum|column_\d+)$/, 'amount'),
  }));
  return { texts, breaks };
}

/** Writes the files into a new folder, and removes it after use. */
async function withFiles(
  files: readonly NoisyFile[],
  isTyped: boolean,
  use: (folder: Folder, names: string[]) => Promise<AdviceVerdict>,
): Promise<AdviceVerdict> {
  const folder = new Folder();
  try {
    const names = [];
    for (const file of files) names.push(await writeFile(folder, file, isTyped));
    return await use(folder, names);
  } finally {
    folder.remove();
  }
}

/** Follows the refusals, the summary and the report of `reconcile`. */
export function adviceOfCommand(noisy: NoisyFiles, run = runInProcess): Promise<AdviceVerdict> {
  // Under `--key`, a stored 1.50 would differ from that text in a CSV file, so the columns are texts.
  return withFiles(noisy.files, !noisy.isByKey, (folder, names) => {
    const args = [noisy.isByKey ? '--key=id' : '--schema=schema.json', `--seed=${noisy.seed}`, ...names];
    return followAdvice(noisy, (settings) => reconcileIn(folder, args, settings, run), true);
  });
}

/** Infers a schema, and follows the advice of `reconcile` on it. Every second seed first takes each lossy answer to a question. */
export function adviceOfInference(noisy: NoisyFiles, run = runInProcess): Promise<AdviceVerdict> {
  return withFiles(noisy.files, true, async (folder, names) => {
    const inferred = await run(folder.path, 'schema', 'infer', '--key=id', ...names);
    if (inferred.code !== 0) throw new Error(inferred.stderr);
    const { questions, ...schema } = JSON.parse(inferred.stdout);
    const asked = questions.map(({ about, question }: Record<string, string>) => `${about}: ${question}`);

    return followAdvice(noisy, async (settings) => {
      const isFirst = settings.schema !== schema;
      settings.schema = schema;
      if (isFirst && noisy.seed % 2 === 0) return { texts: asked, breaks: null };
      return reconcileIn(folder, ['--schema=schema.json', `--seed=${noisy.seed}`, ...names], settings, run);
    });
  });
}

/** Runs one epoch of nodes under a schema, and returns what all their reports advise, and all their breaks. */
async function runNodes({ files, seed }: NoisyFiles, schema: SchemaJson): Promise<Round> {
  const cryptography = await prepareNodes();
  const cluster = new Cluster({
    banks: files.map(({ bank }) => bank),
    ...cryptography(),
    random: new Random(seed),
    startTime: Date.UTC(2030, 3, 1),
    terms: { schema: defineSchema(schema as never), profile: 'shared' },
    deal: createConsortium,
    configOf: () => ({}),
    records: async (name) => objectsOf(files.find(({ bank }) => bank === name)!, schema),
  });
  try {
    const nodes = [...cluster.nodes.values()];
    for (const node of nodes) await node.start();
    await advanceUntil(cluster, () => nodes.every(({ handle }) => handle!.status().problems.length === 0), 0);
    for (const { handle } of nodes) await handle!.requestEpoch();
    await advanceUntil(cluster, () => nodes.every(({ handle }) => handle!.status().epoch === 1), 0);

    const texts: string[] = [];
    const breaks: { key: string; field: string }[] = [];
    for (const node of nodes) {
      for await (const result of node.handle!.results({ after: -1 })) {
        if (result.state !== 'complete') throw new Error(`${node.name} has the state ${result.state}`);
        texts.push(...stepsIn(reportOf(cluster, node, result)));
        breaks.push(...result.breaks.map(({ key, field }) => ({ key: String(key?.id), field: field ?? '' })));
        break;
      }
    }
    return { texts, breaks };
  } finally {
    await cluster.close();
  }
}

/** Follows the reports of all nodes, each of which sees only the records that were disclosed to it. */
export const adviceOfNodes = (noisy: NoisyFiles): Promise<AdviceVerdict> =>
  followAdvice(noisy, ({ schema }) => runNodes(noisy, schema));
