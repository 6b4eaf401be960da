// Runs one measurement in its own process and prints its stages as JSON: job.js KIND RECORDS FILE [STATE].
// Needs Linux.

import { readFileSync } from 'node:fs';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { claimsOf } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { readDataset } from '../../../src/node/datasets/read-dataset.js';
import { OwnData } from '../../../src/protocol/dispersal/own-data.js';
import { openSource } from '../../../src/sources/open.js';
import { type Cost, meter } from '../epochs/cost.js';
import { FIELDS } from '../epochs/one-bank.js';
import { writePayments, yardstick } from './duckdb.js';

/** One stage's time, the peak memory up to its end, and its result. */
export interface Stage extends Cost {
  readonly name: string;
  readonly result: string;
}

const [kind, count, file, state] = process.argv.slice(2) as [string, string, string, string];
const records = Number(count);
const cost = meter();
const stages: Stage[] = [];

// Some readers decode in a child process, whose time and memory must be counted too.
const proc = (path: string): string => readFileSync(`/proc/${path}`, 'utf8');
const children = (): string[] => proc(`self/task/${process.pid}/children`).split(' ').filter(Boolean);
const peakOf = (pid: string): number => 1024 * Number(/VmHWM:\s*(\d+)/.exec(proc(`${pid}/status`))?.[1] ?? 0);
let peakBytes = 0;
const updatePeak = (): void => {
  peakBytes = Math.max(
    peakBytes,
    children().reduce((sum, pid) => sum + peakOf(pid), cost().peakBytes),
  );
};
setInterval(updatePeak, 250).unref();

function childrenMs(): number {
  const [user, system] = proc('self/stat').split(') ')[1]!.split(' ').slice(13, 15).map(Number);
  return 10 * (user! + system!);
}
/** The children's processor time at the start. It is not zero if this process replaced a shell by `exec`. */
const inherited = childrenMs();

async function done(name: string, result: unknown = ''): Promise<void> {
  updatePeak();
  while (children().length > 0) await new Promise((resolve) => setTimeout(resolve, 20));
  const ms = stages.reduce((rest, stage) => rest - stage.ms, cost().ms + childrenMs() - inherited);
  stages.push({
    name,
    ms,
    peakBytes,
    result: result instanceof Uint8Array ? toHex(result).slice(0, 12) : `${result}`,
  });
  console.error(kind, JSON.stringify(stages.at(-1)));
}

async function bank(): Promise<void> {
  const schema = defineSchema({
    name: 'payments',
    version: 1,
    absence: 'vote',
    key: ['payment'],
    fields: FIELDS,
  });
  const { dataset } = await readDataset(schema, await openSource(file));
  if (dataset.size !== records) throw new Error('the table was not read completely');
  await done('read, digested, sorted, on disk');
  const key = new Uint8Array(32).fill(1);
  const own = new OwnData(claimsOf(memoryBases(dataset).empty, dataset), key, {
    consortiumId: key,
    bank: 0,
    epoch: 0,
  });
  await done('root of the records');
  await done('data root', own.dataRoot());
  const keyed = own.keyed(key);
  const { keyDigest } = dataset.store.entry(0);
  const common = own.common(key, new Set([toHex(keyed.key.keyId(keyDigest))]));
  await done('keyed items and common root', common.root);
  if (kind !== 'epoch') return;
  await done('statistics', own.statisticsCommitment('aggregate'));
  await done('1,000 symbols of the sketch', keyed.sketch.symbols(0, 1000));
  await done('digest of items', keyed.digest.of().digest);
}

if (kind === 'write') await writePayments(file, records, state === 'next');
else if (kind === 'yardstick') await done('read, one SHA-256 a row', await yardstick(file, records));
else if (kind === 'simulate') {
  const { simulationReport } = await import('../../../src/sim/run/generated-run.js');
  const { isSound } = await import('../../../src/report/text/findings.js');
  const report = await simulationReport({
    banks: 4,
    records,
    seed: 1,
    divergence: 0.01,
    statistics: 'aggregate',
    compress: false,
  });
  if (!isSound(report)) throw new Error('the epoch was not sealed as guaranteed');
  await done('one epoch, with invariant checker and naive broadcast');
} else await bank();
console.log(JSON.stringify(stages));
