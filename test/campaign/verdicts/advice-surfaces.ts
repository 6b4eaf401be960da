// The places where a user gets advice: the command with its refusals, and the questions of inference.
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Run } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { writeTable } from '../../sources/forms.js';
import { type AdviceVerdict, followAdvice, type Settings } from './advice.js';
import { recordsOf } from './dry-runs.js';
import type { NoisyFile, NoisyFiles } from './noisy-files.js';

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

/** Runs `reconcile` under these settings. */
async function reconcileIn(folder: Folder, args: string[], settings: Settings, run: typeof runInProcess) {
  folder.write('schema.json', settings.schema);
  for (const [bank, dialect] of settings.dialects) folder.write(`${bank}.dialect.json`, dialect);
  const ignoring = settings.ignored.size > 0 ? ['--ignore', [...settings.ignored].join()] : [];
  const { code, stdout, stderr } = await run(folder.path, 'reconcile', ...ignoring, ...args);
  if (code === 2 && /lacks the column|no column|no header/.test(stderr))
    return { texts: [stderr], breaks: null };
  // Noise in the keys can leave a file without a common key, and the advice on that must be safe too.
  if (code !== 0 && !stderr.includes('a whole bank was not compared')) throw new Error(stderr);

  const breaks = recordsOf(folder.text('out/breaks.csv')).map(({ key_text, field }) => ({
    key: key_text!,
    // Inference gives a renamed or nameless column a field of its own, in which an error in the amounts may show.
    field: field!.replace(/^(sum|column_\d+)$/, 'amount'),
  }));
  return { texts: [stdout, folder.text('out/report.html')], breaks };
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

/** Follows the refusals of `reconcile`, and reads its summary and its report. */
export function adviceOfCommand(noisy: NoisyFiles, run = runInProcess): Promise<AdviceVerdict> {
  // Under `--key`, a stored 1.50 would differ from that text in a CSV file, so the columns are texts.
  return withFiles(noisy.files, !noisy.isByKey, (folder, names) => {
    const args = [noisy.isByKey ? '--key=id' : '--schema=schema.json', `--seed=${noisy.seed}`, ...names];
    return followAdvice(noisy, (settings) => reconcileIn(folder, args, settings, run));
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
