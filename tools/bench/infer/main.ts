// Compares the processor time and peak memory of `schema infer` with those of `reconcile --key` on the same files.
//
//   npm run bench -- infer [--no-budget] [TABLE…]
//
// It exits with 1 if inference takes more than twice as much of either, unless `--no-budget` is given.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { grouped } from '../../../src/report/text/numbers.js';
import { describeHost } from '../machine.js';
import { line, times } from '../table.js';

const BUDGET = 2;

/** The shape of a table, of which every file is a copy with one other cell. */
interface Shape {
  readonly files: number;
  readonly rows: number;
  /** The number of columns besides `id` and `version`. */
  readonly columns: number;
  readonly cell: (seed: number, column: number) => string;
  /** Whether the last row occurs again with another version. */
  readonly repeatsId?: boolean;
}

const amount = (seed: number): string => ((seed % 9_999_991) / 100).toFixed(2);
const time = (seed: number): string => new Date(1.7e12 + 1000 * (seed % 99_999_989)).toISOString();
const day = (seed: number): string => time(seed).slice(0, 10);
const name = (seed: number): string => `Payee ${seed.toString(36)}`;
const KINDS = [amount, name, day, time, (seed: number) => ['EUR', 'USD', ''][seed % 3]!, String];
const mixed = (seed: number, column: number): string => KINDS[column % KINDS.length]!(seed);

const SHAPES: Readonly<Record<string, Shape>> = {
  small: { files: 4, rows: 100, columns: 6, cell: mixed },
  tall: { files: 4, rows: 200_000, columns: 6, cell: mixed },
  wide: { files: 4, rows: 3000, columns: 248, cell: mixed },
  'wide-amounts': { files: 4, rows: 10_000, columns: 248, cell: amount },
  'repeated-id': { files: 4, rows: 5000, columns: 248, cell: name, repeatsId: true },
  'long-cells': { files: 4, rows: 2000, columns: 3, cell: (seed) => name(seed).repeat(500) },
  'many-files': { files: 40, rows: 10_000, columns: 6, cell: mixed },
};

/** A module that writes the processor time and peak memory of its process to the file `usage`. */
const METER = `
  if (require('node:worker_threads').isMainThread) {
    process.on('exit', () => require('node:fs').writeFileSync('usage', JSON.stringify(process.resourceUsage())));
  }
`;

const cli = resolve('dist/cli/main.js');
const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
writeFileSync(join(scratch, 'meter.cjs'), METER);

/** Writes the files of a table, and returns their names. */
function writeFiles({ files, rows, columns, cell, repeatsId }: Shape): string[] {
  const header = ['id', ...Array.from({ length: columns }, (_, c) => `c${c}`), 'version'];
  const cellsOf = (row: number) =>
    Array.from({ length: columns }, (_, c) => cell(104_729 * row + 7919 * c, c));
  const lines = Array.from({ length: rows }, (_, row) => `${row},${cellsOf(row)},1`);
  if (repeatsId) lines.push(`${rows - 1},${cellsOf(rows - 1)},2`);
  return Array.from({ length: files }, (_, file) => {
    const own = lines.with(file, `${file},${cellsOf(rows + file)},1`);
    writeFileSync(join(scratch, `bank${file}.csv`), `${header}\n${own.join('\n')}\n`);
    return `bank${file}.csv`;
  });
}

/** Runs a command in a fresh process, and returns its processor time and its peak memory. */
function costOf(...args: string[]): { ms: number; mebibytes: number } {
  const { status, stderr } = spawnSync(process.execPath, ['--require', './meter.cjs', cli, ...args], {
    cwd: scratch,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  if (status !== 0) throw new Error(`${args[0]} failed: ${stderr}`);
  const usage = JSON.parse(readFileSync(join(scratch, 'usage'), 'utf8')) as NodeJS.ResourceUsage;
  return { ms: (usage.userCPUTime + usage.systemCPUTime) / 1000, mebibytes: Math.round(usage.maxRSS / 1024) };
}

const { values, positionals: chosen } = parseArgs({
  args: process.argv.slice(3),
  options: { 'no-budget': { type: 'boolean' } },
  allowPositionals: true,
});
console.error(describeHost());
console.log(
  'The processor time and peak memory of `schema infer` are multiples of those of `reconcile --key` on the same files, in one run of each.\n',
);
console.log(line('table', 'files × rows × columns', 'time', 'memory'));
console.log(line('---', '---', '--:', '--:'));
for (const table of chosen.length > 0 ? chosen : Object.keys(SHAPES)) {
  const shape = SHAPES[table];
  if (!shape) throw new Error(`${table} is none of ${Object.keys(SHAPES).join(', ')}`);
  const files = writeFiles(shape);
  const reconcile = costOf('reconcile', '--key', shape.repeatsId ? 'id,version' : 'id', ...files);
  const infer = costOf('schema', 'infer', ...files);

  const ratios = [infer.ms / reconcile.ms, infer.mebibytes / reconcile.mebibytes];
  const size = [shape.files, shape.rows, shape.columns + 2].map(grouped).join(' × ');
  console.error(`${table}: ${JSON.stringify({ reconcile, infer })}`);
  console.log(line(table, size, ...ratios.map(times)));
  if (!values['no-budget'] && Math.max(...ratios) > BUDGET) process.exitCode = 1;
}
