import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { concordat } from '../../cli/built.js';

export const BANKS = ['north', 'south', 'east', 'west'] as const;
type Bank = (typeof BANKS)[number];

/** For each key, the amount and note that most banks hold, and the exceptions. Null means that a bank lacks it. */
export type Rows = Record<string, { all: Cells | null } & Partial<Record<Bank, Cells | null>>>;
type Cells = readonly [amount: string, note: string];

const FIELDS = { id: { type: 'string' }, amount: { type: 'decimal', scale: 2 }, note: { type: 'string' } };

/** Reconciles four banks' files in a new folder under `parent`. Returns the report and breaks.csv. */
export async function reconcileRows(parent: string, rows: Rows, absence: string, ...flags: string[]) {
  const cwd = mkdtempSync(join(parent, 'run-'));
  const schema = { name: 'payments', version: 1, absence, key: ['id'], fields: FIELDS };
  writeFileSync(join(cwd, 'schema.json'), JSON.stringify(schema));
  for (const bank of BANKS) {
    const lines = Object.entries(rows).flatMap(([key, versions]) => {
      const cells = bank in versions ? versions[bank] : versions.all;
      return cells ? [key, ...cells].map((cell) => `"${cell.replaceAll('"', '""')}"`).join(',') : [];
    });
    writeFileSync(join(cwd, `${bank}.csv`), `id,amount,note\n${lines.join('\n')}\n`);
  }

  const files = BANKS.map((bank) => `${bank}.csv`);
  const run = await concordat(cwd, 'reconcile', '--schema', 'schema.json', ...files, ...flags);
  if (run.code !== 0) throw new Error(run.stderr + run.stdout);

  const csv = readFileSync(join(cwd, 'out', 'breaks.csv'), 'utf8');
  const [head, ...lines] = [...parseCsv(csv)].map(({ cells }) => cells);
  const breaks = lines.map((cells) => Object.fromEntries(head!.map((column, i) => [column, cells[i]!])));
  const report = join(cwd, 'out', 'report.html');
  return { report, markup: readFileSync(report, 'utf8'), breaks };
}
