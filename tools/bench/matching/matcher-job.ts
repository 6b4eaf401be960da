// Runs one measurement in its own process, and prints its stages as JSON: matcher-job.js duckdb|matcher|command FILE FILE.
import { writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../src/data/matching-rules/compile.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { pick, SIDES, type Side, sharedRow } from '../../../src/matching/core/rows.js';
import { sortRows } from '../../../src/matching/core/sort-rows.js';
import { readBook } from '../../../src/sources/book.js';
import { openSource } from '../../../src/sources/open.js';
import { processorTime } from '../measure.js';

/** The processor time of one stage in milliseconds, and what it found. */
export interface Stage {
  readonly name: string;
  readonly ms: number;
  readonly result: string;
}

/** What a job measures. */
export type Job = 'duckdb' | 'matcher' | 'command';

const [kind, ...files] = process.argv.slice(2) as [Job, string, string];
const stages: Stage[] = [];
let start = processorTime();

function done(name: string, result = ''): void {
  stages.push({ name, ms: processorTime() - start, result });
  start = processorTime();
}

/** Joins on all shared fields and only counts the result, which is the least that a join could do. */
async function join(): Promise<void> {
  const { DuckDBInstance } = await import('@duckdb/node-api');
  const connection = await (await DuckDBInstance.create(':memory:', { threads: '1' })).connect();
  const columns = `{account: 'VARCHAR', currency: 'VARCHAR', value_date: 'DATE', amount: 'DECIMAL(18, 3)',
    owner_reference: 'VARCHAR', batch: 'VARCHAR'}`;
  const [a, b] = files.map(
    (file) =>
      `read_csv('${file.replaceAll("'", "''")}', header = true, auto_detect = false, columns = ${columns})`,
  );
  start = processorTime();
  const answer = await connection.runAndReadAll(`
    SELECT count(*), count(a.amount + b.amount) FROM ${a} a FULL OUTER JOIN ${b} b
    ON a.account = b.account AND a.currency = b.currency AND a.value_date = b.value_date AND a.amount = -b.amount
      AND a.owner_reference = b.owner_reference AND a.batch IS NOT DISTINCT FROM b.batch`);
  done('read and join', `${answer.getRows()[0]![1]} joined`);
}

async function match(): Promise<void> {
  const schema = parseSchema(readyRules('nostro'));
  const rules = matchingRules(schema);
  const read = async (file: string) => (await readBook(schema, await openSource(file))).rows;
  const books = { first: await read(files[0]), second: await read(files[1]) };
  done('read', `${SIDES.map((side) => books[side].length).join(' and ')} rows`);
  const rowsOf = (side: Side) => {
    const shared = books[side].map(({ values }) => sharedRow(rules, values, side));
    return pick(shared, sortRows(shared, rules.shared).order);
  };
  const rows = { first: rowsOf('first'), second: rowsOf('second') };
  const { equal, matches } = matchRows(rules, rows);
  done('mirror and match', `${equal.first.length + matches.length} matches`);
}

/** Runs `concordat match`, which prints its summary before this process prints the stages. */
async function command(): Promise<void> {
  const schema = resolve(dirname(files[0]), 'nostro.json');
  writeFileSync(schema, JSON.stringify(readyRules('nostro')));
  // The built package is needed, because the command starts a worker from a file that nothing imports.
  const { runInThread } = await import(pathToFileURL('dist/cli/run-in-thread.js').href);
  start = processorTime();
  process.exitCode = await runInThread([
    'match',
    '--schema',
    schema,
    '--out',
    resolve(dirname(schema), 'out'),
    ...files,
  ]);
  done('from start to written result', `${Math.round(process.resourceUsage().maxRSS / 1024)} MiB of memory`);
}

await { duckdb: join, matcher: match, command }[kind]();
console.log(JSON.stringify(stages));
