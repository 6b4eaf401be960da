import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Built } from '../epochs/build.js';
import type { Cost } from '../epochs/cost.js';
import { Payments, SCHEMA } from './payments.js';
import { costOf, median } from './usage.js';

const ROUNDS = 3;

/** Runs the commands in turn, several times, and returns the median time and the highest peak of each. */
async function alternate(commands: readonly (readonly string[])[]): Promise<Cost[]> {
  const costs = commands.map((): Cost[] => []);
  for (let round = 0; round < ROUNDS; round++)
    for (const [index, args] of commands.entries()) costs[index]!.push(await costOf(args));
  return costs.map((each) => ({
    ms: median(each.map(({ ms }) => ms)),
    peakBytes: Math.max(...each.map(({ peakBytes }) => peakBytes)),
  }));
}

const reconcile = ({ folder }: Built, schema: string, out: string, ...rest: string[]): string[] => [
  join(folder, 'dist/cli/main.js'),
  ...['reconcile', '--schema', schema, '--seed', '1', '--out', out, ...rest],
];

/** Measures `concordat reconcile` and DuckDB on four files, each of which is wrong in 0.1% of its rows. */
export async function fourFiles(build: Built, records: number, folder: string) {
  mkdirSync(folder);
  const files = [0, 1, 2, 3].map((bank) => join(folder, `bank-${bank}.csv`));
  const schema = join(folder, 'schema.json');
  new Payments(records, records / 1000).write(files);
  writeFileSync(schema, JSON.stringify(SCHEMA));
  const duckdb = [fileURLToPath(new URL('./duckdb-vote.js', import.meta.url)), folder, ...files];
  const [ours, peer] = await alternate([reconcile(build, schema, join(folder, 'out'), ...files), duckdb]);
  for (const table of ['out/reconciled.csv', 'table.csv'])
    if (readFileSync(join(folder, table), 'latin1').split('\n').length !== records + 2)
      throw new Error(`${table} does not have all rows`);
  rmSync(folder, { recursive: true });
  return { ours: ours!, peer: peer! };
}

/** Measures `concordat reconcile` on files that are almost equal, and on the same files with a wrong column in the first. */
export async function wrongColumn(build: Built, banks: number, records: number, folder: string) {
  mkdirSync(folder);
  const files = Array.from({ length: banks }, (_, bank) => join(folder, `bank-${bank}.csv`));
  const schema = join(folder, 'schema.json');
  writeFileSync(schema, JSON.stringify(SCHEMA));
  const measure = (spoiled: number): Promise<Cost> => {
    new Payments(records, 1, spoiled).write(files);
    return costOf(
      reconcile(build, schema, join(folder, 'out'), '--disclosure-rate-limit', String(records), ...files),
    );
  };
  const costs = { equal: await measure(0), wrong: await measure(records) };
  if (readFileSync(join(folder, 'out/breaks.csv'), 'latin1').split(',amount,').length < 0.999 * records)
    throw new Error('breaks.csv lacks wrong amounts');
  rmSync(folder, { recursive: true });
  return costs;
}
