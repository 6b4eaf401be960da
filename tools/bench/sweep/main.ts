// Compares the processor time of one sweep with that of the same runs of `simulate` in an earlier build.
//
//   npm run bench -- sweep [COMMIT|FOLDER]
//
// It exits with 1 if the sweep takes more than half as long.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildOf } from '../epochs/build.js';
import { describeHost } from '../machine.js';

/** The commit against which the budget was set. It has no `sweep`. */
const REFERENCE = '1e73584';
/** The largest share of the simulations' time that the sweep may take. */
const BUDGET = 0.5;
const GRID = { banks: [4, 7, 10], records: [100, 1000, 10_000], divergence: [0, 0.01, 0.1] };

/** A module that makes a process write its user and system time, of all threads, to file descriptor 3. */
const REPORT_TIME = `data:text/javascript,${encodeURIComponent(`
  import { writeSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  if (isMainThread) process.on('exit', () => writeSync(3, JSON.stringify(process.cpuUsage())));
`)}`;

/** Runs a command of the build in `folder`, and returns its processor time in seconds. */
function secondsOf(folder: string, command: string, options: Record<string, number | number[]>): number {
  const args = [command, ...Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)])];
  console.error(args.join(' '));
  const { status, output } = spawnSync(
    process.execPath,
    ['--import', REPORT_TIME, join(folder, 'dist/cli/main.js'), ...args],
    { encoding: 'utf8', stdio: ['ignore', 'ignore', 'inherit', 'pipe'] },
  );
  if (status !== 0) throw new Error(`${args.join(' ')} exited with ${status}`);
  const { user, system } = JSON.parse(output[3]!) as NodeJS.CpuUsage;
  return (user + system) / 1e6;
}

const scratch = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const before = buildOf(process.argv[3] ?? REFERENCE, join(scratch, 'before'));

const sweep = secondsOf('.', 'sweep', GRID);
let separate = 0;
for (const banks of GRID.banks)
  for (const records of GRID.records)
    for (const divergence of GRID.divergence)
      separate += secondsOf(before.folder, 'simulate', { banks, records, divergence });

console.log(describeHost());
console.log(`- 27 runs of simulate (${before.name}): ${separate.toFixed(1)} s of user and system time`);
console.log(
  `- One sweep of the same points: ${sweep.toFixed(1)} s, or ${(sweep / separate).toFixed(2)} of that`,
);
if (sweep > BUDGET * separate) process.exitCode = 1;
