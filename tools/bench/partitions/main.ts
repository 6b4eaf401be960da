// Measures a large table in partitions on Temporal, beside one node for each bank. It needs Linux.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import { buildOf } from '../epochs/build.js';
import { describeHost } from '../machine.js';
import { Consortium, type EpochCost, PATIENT } from '../nodes/consortium.js';
import { CHANGES, WRONG_ROWS } from '../nodes/payments.js';
import { resetPeak } from '../nodes/usage.js';
import { duration, line } from '../table.js';
import { Accounts } from './accounts.js';
import { PARTITIONS, PartitionedConsortium } from './partitioned-consortium.js';

/** No timer expires while four partitions share few cores. A single node needs the longer Δ of `PATIENT`. */
const PARTITION_DELTA = 60_000;
const EPOCHS = ['first', 'second'];

const command = new Command('npm run bench -- partitions')
  .description(
    'Measure partitions on the Temporal server that TEMPORAL_BIN names, beside one node for each bank.',
  )
  .option('--rows <n>', 'the size of the table', Number, 4_000_000)
  .option('--keep', 'keep the folders of the banks')
  .parse(process.argv.slice(3), { from: 'user' });
const { rows, keep } = command.opts<{ rows: number; keep?: boolean }>();
if (!Number.isInteger(rows) || rows < CHANGES)
  command.error(`--rows must be an integer of at least ${CHANGES}, because so many rows change`);
const temporal = process.env.TEMPORAL_BIN ?? command.error('TEMPORAL_BIN must name the program `temporal`');

const scratch = mkdtempSync(join(tmpdir(), 'concordat-partitions-'));
process.on('exit', () => keep || rmSync(scratch, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
// `npm run bench` has just built the working tree.
const build = buildOf('.', scratch);

/** Prints a line as soon as it is known, and returns it. */
function shown(text: string): string {
  console.error(text);
  return text;
}

/** Returns an epoch's row of the table. Its disk is that of a bank's folder, which does not hold the exports. */
function costRow(run: string, cost: EpochCost, longestMs: number, folder: string): string {
  const diskBytes = 1024 * Number.parseInt(execFileSync('du', ['-sk', join(folder, 'south')]).toString(), 10);
  const times = [cost.ms, cost.wallMs, longestMs].map(duration);
  return line(run, ...times, byteSize(cost.peakBytes), byteSize(diskBytes));
}

/** Returns the rows of the table for partitions, and sentences with further figures. */
async function measurePartitions(): Promise<{ costs: string[]; notes: string[] }> {
  const table = new Accounts(rows);
  const consortium = new PartitionedConsortium(join(scratch, 'partitions'), build, table);
  await consortium.start(temporal, { profile: 'guarded', delta: PARTITION_DELTA });

  const costs: string[] = [];
  const notes: string[] = [];
  for (const [epoch, name] of EPOCHS.entries()) {
    if (epoch > 0) table.change(CHANGES);
    const cost = await consortium.measureEpoch(epoch);
    costs.push(costRow(`${PARTITIONS} partitions, ${name} epoch`, cost, cost.longestMs, consortium.folder));
    const server = `In the ${name} epoch, the Temporal server took ${duration(cost.serverMs)} of processor time.`;
    notes.push(
      shown(`${server} Until then, a worker with its node needed at most ${byteSize(cost.workerPeakBytes)}.`),
    );
  }
  consortium.stop();

  const { exporting, verifying } = await consortium.checkTable(EPOCHS.length - 1);
  for (const [name, { ms, peakBytes }] of Object.entries({ export: exporting, verify: verifying }))
    notes.push(shown(`\`${name}\` of the whole table took ${duration(ms)} and ${byteSize(peakBytes)}.`));
  return { costs, notes };
}

/** Returns the rows of the table for one node at each bank, which keeps running between the epochs. */
async function measureNodes(): Promise<string[]> {
  const terms = { ...PATIENT, profile: 'guarded' };
  const setup = { build, records: rows, input: 'export', terms, table: new Accounts(rows) } as const;
  const consortium = new Consortium(join(scratch, 'nodes'), setup);
  await consortium.create();
  await consortium.start();

  const costs: string[] = [];
  for (const [epoch, name] of EPOCHS.entries()) {
    const cost = await consortium.measureEpoch(epoch);
    costs.push(costRow(`one node, ${name} epoch`, cost, cost.wallMs, consortium.folder));
    for (const { pid } of consortium.processes) resetPeak(pid!);
  }
  await consortium.stop();
  return costs;
}

const heading = [
  line('run', 'processor time', 'wall time', 'longest partition', 'memory of a node', 'disk'),
  line('---', '--:', '--:', '--:', '--:', '--:'),
];
const partitions = await measurePartitions();
const table = [...heading, ...partitions.costs, ...(await measureNodes())].join('\n');

const cores = availableParallelism();
const section = [
  '# Partitions',
  `\`npm run bench -- partitions\` measured this. The build is ${build.name}. The machine:`,
  describeHost(),
  [
    `Four banks under \`guarded\` have ${grouped(rows)} rows of three fields. Each is wrong in ${WRONG_ROWS} rows, and ${grouped(CHANGES)} rows change before the second epoch.`,
    'Each partition has its own export, and they run one after the other on a Temporal server. The single nodes keep running between the epochs.',
    `All banks share the ${cores} cores, so wall times are longer than on separate machines. Δ is ${duration(PARTITION_DELTA)} for partitions, and ${duration(PATIENT.delta)} for the single nodes.`,
    'One bank has two workers. In the first epoch, one of them is killed with its node while that reads, and the other takes over.',
  ].join('\n'),
  table,
  [
    'Processor time is the median over the banks, without the one that loses a worker. It includes the worker and `partitions run`.',
    "Memory is the highest peak of any node. Disk is a bank's folder after the epoch, without its exports.",
    ...partitions.notes,
    'The exported table verifies, and equals the right one.',
  ].join('\n'),
].join('\n\n');
console.log(`${section}\n`);
