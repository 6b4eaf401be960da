// The operations log as a consortium would deploy it, beside etcd: four processes each, with TLS on loopback and
// files on disk. Processor time and written bytes are read from /proc, so it needs Linux.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ENGINE_NAMES } from '../../../../src/extensions/replication/core/setup.js';
import { grouped } from '../../../../src/report/text/numbers.js';
import { table, whole } from '../format.js';
import { type Cluster, KEY_LENGTH, KEYS, type Load, stop, VALUE_LENGTH } from './cluster.js';
import { startEtcd } from './etcd-cluster.js';
import { startReplicas } from './replica-cluster.js';

/** Writes every key once, which also warms up the compiler. */
const FILL: Load = { requests: KEYS / 100, batch: 100, inFlight: 16 };
const BATCHES: Load = { requests: 1000, batch: 100, inFlight: 16 };
const SINGLES: Load = { requests: 300, batch: 1, inFlight: 1 };
const OPERATIONS = BATCHES.requests * BATCHES.batch;
/** The unit of processor time in /proc. */
const TICKS_PER_SECOND = 100;

/** The cost of one operation at a time, at the server where it is highest. */
interface SingleCost {
  readonly syncs: number;
  readonly timers: number | null;
}

interface Figures {
  readonly perProcessorSecond: number;
  readonly bytesPerOperation: number;
  readonly atLeader: SingleCost;
  readonly atFollower: SingleCost;
}

/** Returns the processor time and the bytes written to disk so far, summed over a cluster's processes. */
function usageOf({ processes }: Cluster): { readonly seconds: number; readonly bytes: number } {
  let seconds = 0;
  let bytes = 0;
  for (const { pid } of processes) {
    const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 13);
    seconds += (Number(user) + Number(system)) / TICKS_PER_SECOND;
    bytes += Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1]);
  }
  return { seconds, bytes };
}

async function singleCost(cluster: Cluster, at: 'leader' | 'follower'): Promise<SingleCost> {
  const before = await cluster.counts();
  await cluster.run(SINGLES, at);
  const after = await cluster.counts();
  const most = (name: keyof SingleCost): number =>
    Math.max(...after.map((counts, i) => counts[name]! - before[i]![name]!)) / SINGLES.requests;
  return { syncs: most('syncs'), timers: after[0]!.timers === null ? null : most('timers') };
}

async function measure(start: (folder: string) => Promise<Cluster>): Promise<Figures> {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-bench-'));
  const cluster = await start(folder);
  try {
    await cluster.run(FILL, 'leader');
    const before = usageOf(cluster);
    await cluster.run(BATCHES, 'leader');
    const after = usageOf(cluster);
    if (after.bytes === before.bytes)
      throw new Error(`${folder} is not on a disk: set TMPDIR to a folder that is`);
    return {
      perProcessorSecond: OPERATIONS / (after.seconds - before.seconds),
      bytesPerOperation: (after.bytes - before.bytes) / cluster.processes.length / OPERATIONS,
      atLeader: await singleCost(cluster, 'leader'),
      atFollower: await singleCost(cluster, 'follower'),
    };
  } finally {
    await stop(cluster);
    rmSync(folder, { recursive: true });
  }
}

const describeCost = ({ syncs, timers }: SingleCost): string =>
  `${syncs.toFixed(3)} syncs${timers === null ? '' : `, ${timers.toFixed(2)} timers`}`;

/** Returns the paragraphs of the comparison, or null after explaining why it cannot run here. */
export async function compareWithEtcd(): Promise<string[] | null> {
  const program = process.env.ETCD ?? 'etcd';
  const version = /etcd Version: (\S+)/.exec(
    spawnSync(program, ['--version'], { encoding: 'utf8' }).stdout ?? '',
  )?.[1];
  if (!version || !existsSync('/proc/self/io')) {
    console.error(
      version
        ? 'The comparison with etcd needs Linux.'
        : `"${program}" is not etcd. Install it (for example: micromamba install -c conda-forge etcd) and set ETCD to the program.`,
    );
    return null;
  }
  const etcd = await measure((folder) => startEtcd(program, folder));
  const all = [etcd];
  for (const engine of ENGINE_NAMES) all.push(await measure((folder) => startReplicas(engine, folder)));
  const ratio = ({ perProcessorSecond }: Figures): number => perProcessorSecond / etcd.perProcessorSecond;
  const row = (name: string, cell: (figures: Figures) => string): string[] => [name, ...all.map(cell)];
  return [
    [
      `Four processes with TLS and SQLite beside four members of etcd ${version}, in one run. Each operation writes ${VALUE_LENGTH} bytes under one of ${grouped(KEYS)} keys.`,
      `After every key was written once, the leader gets ${grouped(OPERATIONS)} operations in batches of 100, with ${BATCHES.inFlight} batches in flight. Then ${SINGLES.requests} operations go to one server, one at a time.`,
      "Processor time is summed over the four servers. It includes Concordat's client, but not etcd's. Bytes are those that the kernel counts as written to disk.",
      "Syncs and expired timers are counted at the server that has most. The syncs are etcd's log syncs and database commits, and Concordat's calls of `sync`. SQLite adds three whenever it has written 16 MB.",
    ].join('\n'),
    table(
      ['', 'etcd', ...ENGINE_NAMES],
      [
        row(
          'operations per processor second, batches of 100',
          (figures) =>
            whole(figures.perProcessorSecond) +
            (figures === etcd ? '' : ` (${ratio(figures).toFixed(2)} of etcd)`),
        ),
        row(
          `bytes written per ${KEY_LENGTH + VALUE_LENGTH}-byte operation and server`,
          ({ bytesPerOperation }) => whole(bytesPerOperation),
        ),
        row('one operation at a time, sent to the leader', ({ atLeader }) => describeCost(atLeader)),
        row('one operation at a time, sent to a follower', ({ atFollower }) => describeCost(atFollower)),
      ],
    ),
  ];
}
