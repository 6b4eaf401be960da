// The matcher's speed against DuckDB's full outer join, and its accuracy on generated books.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { formatValue } from '../../../src/data/schema/value.js';
import type { BookRow } from '../../../src/matching/core/types.js';
import { Random } from '../../../src/protocol/local/random.js';
import { grouped } from '../../../src/report/text/numbers.js';
import { describeHost } from '../machine.js';
import { RESULTS, writeSection } from '../sections.js';
import { duration, times } from '../table.js';
import { booksSchema, generateBooks } from './generate-books.js';
import type { Job, Stage } from './matcher-job.js';
import { scoreMatcher } from './score.js';

const COLUMNS = ['account', 'currency', 'value_date', 'amount', 'owner_reference', 'batch'];
/** The number of times that two compared jobs run. DuckDB's time alone can vary by a factor of two. */
const RUNS = 7;
/** The payments behind each line on accuracy. In one small book, two errors are already more than 0.1%. */
const SCORED_PAYMENTS = 200_000;
const scratch = mkdtempSync(join(tmpdir(), 'concordat-matcher-'));

const generate = (payments: number, errorRate: number) =>
  generateBooks({ banks: ['a', 'b'], payments, errorRate, random: new Random(1) });

/** Writes each book as CSV, in an order of its own. */
function writeBooks(name: string, books: Iterable<readonly BookRow[]>): string[] {
  const { fields } = booksSchema();
  const written = COLUMNS.map((column) => fields.findIndex((field) => field.name === column));
  return [...books].map((book, side) => {
    const file = join(scratch, `${name}-${side}.csv`);
    const lines = book.map(({ values }) => written.map((f) => formatValue(fields[f]!, values[f]!)).join());
    writeFileSync(file, `${COLUMNS.join()}\n${new Random(side).shuffle(lines).join('\n')}\n`);
    return file;
  });
}

function run(kind: Job, files: readonly string[]): Stage[] {
  const job = fileURLToPath(new URL('./matcher-job.js', import.meta.url));
  const output = execFileSync(process.execPath, [job, kind, ...files], { encoding: 'utf8' });
  return JSON.parse(output.trimEnd().split('\n').at(-1)!);
}

const total = (stages: readonly Stage[]): number => stages.reduce((sum, { ms }) => sum + ms, 0);

/** Runs two jobs in turn, and returns the median run of each. */
function medianRuns(...jobs: [() => Stage[], () => Stage[]]): [Stage[], Stage[]] {
  const runs = Array.from({ length: RUNS }, () => jobs.map((job) => job()));
  const medianOf = (job: number): Stage[] =>
    runs.map((each) => each[job]!).sort((a, b) => total(a) - total(b))[RUNS >> 1]!;
  return [medianOf(0), medianOf(1)];
}

const linesOf = (who: string, stages: readonly Stage[]): string[] =>
  stages.map(({ name, ms, result }) => `| ${who} | ${name} | ${duration(ms)} | ${result} |`);

function compared(who: string, stages: readonly Stage[], against: readonly Stage[], most: number): string[] {
  const ratio = total(stages) / total(against);
  const result = `${times(ratio)} of the run before, ≤ ${most}: ${ratio <= most ? 'met' : '**not met**'}`;
  return linesOf(who, [...stages, { name: '**in all**', ms: total(stages), result }]);
}

function wholeCommand(what: string, files: readonly string[], duckdb: readonly Stage[]): string[] {
  const [stage] = run('command', files) as [Stage];
  const result = `${times(stage.ms / total(duckdb))} of DuckDB; ${stage.result}`;
  return linesOf(`\`concordat match\`, ${what}`, [{ ...stage, result }]);
}

function speed(): string[] {
  const large = [0.025, 0.2].flatMap((errorRate) => {
    const files = writeBooks('large', generate(500_000, errorRate).books.values());
    const what = `500,000 payments, ${100 * errorRate}% with an error`;
    const [duckdb, matcher] = medianRuns(
      () => run('duckdb', files),
      () => run('matcher', files),
    );
    return [
      ...linesOf(`DuckDB, ${what}`, duckdb),
      ...compared(`matcher, ${what}`, matcher, duckdb, 15),
      ...(errorRate === 0.025 ? wholeCommand(what, files, duckdb) : []),
    ];
  });
  const books = [...generate(100_000, 0).books.values()];
  const copies = books.map((book) => book.map(() => book[0]!));
  const distinctFiles = writeBooks('distinct', books);
  const sameFiles = writeBooks('same', copies);
  const [distinct, same] = medianRuns(
    () => run('matcher', distinctFiles),
    () => run('matcher', sameFiles),
  );
  return [
    '| run | stage | processor time | result |',
    '|---|---|---|---|',
    ...large,
    ...linesOf('matcher, 100,000 payments without errors', distinct),
    ...compared('matcher, one payment 100,000 times', same, distinct, 1),
  ];
}

function accuracy(): string[] {
  const percent = (share: number): string => `${(100 * share).toFixed(2)}%`;
  const lines = [2000, 20_000, 100_000].flatMap((payments) =>
    (['field', 'text', 'nowhere'] as const).flatMap((references) =>
      [0.25, 0.8].map((roundShare) => {
        const scores = Array.from({ length: SCORED_PAYMENTS / payments }, (_, book) => {
          const random = new Random(1000 + book);
          return scoreMatcher(generateBooks({ banks: ['a', 'b'], payments, roundShare, references, random }));
        });
        const figures = (['matchedShare', 'precision', 'coverage'] as const)
          .map((name) => scores.map((score) => score[name]))
          .map((all) => `${percent(all.reduce((a, b) => a + b) / all.length)} (${percent(Math.min(...all))})`)
          .join(' | ');
        return `| ${grouped(payments)} | ${references} | ${100 * roundShare}% | ${figures} |`;
      }),
    ),
  );
  return [
    '| payments, a fifth with an error | one bank’s references | with one of 15 amounts | rows matched | precision | true pairs matched or proposed |',
    '|---|---|---|---|---|---|',
    ...lines,
  ];
}

try {
  const section = [
    '# The matcher',
    '',
    'Measured by `npm run bench -- matcher`.',
    '',
    describeHost(),
    '',
    'Two CSV files of generated nostro entries are read and matched under the ready nostro rules.',
    'DuckDB, on one thread, joins the same files on all fields and only counts the result. Each run has',
    'its own process, and only the whole command counts loading its code. That command does far more: for each',
    'of the two parties, it keeps a book, checks its balances, and writes the result.',
    `It runs once. Every other line is the median of ${RUNS} runs, in turn with the job that it is compared with.`,
    '',
    ...speed(),
    '',
    'Accuracy is measured against the known truth of one account over 20 business days. A match is correct if all its',
    'rows record one payment, or equal such rows in every shared field and the text. Rows without a partner count as not matched.',
    `Each line is the mean over books with ${grouped(SCORED_PAYMENTS)} payments in all, with the worst book in brackets.`,
    '',
    ...accuracy(),
  ].join('\n');
  console.log(section);
  writeSection(RESULTS, section);
} finally {
  rmSync(scratch, { recursive: true });
}
