/** The consortia whose days the measurement `whole-day`, its tests and the harness count. */

import { readFileSync } from 'node:fs';
import { readSnapshots } from '../../examples/bank-branches/snapshots.mjs';
import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import { Dataset, parseSchema } from '../../src/index.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { ChangesCounter } from '../../src/sim/baseline/changes-counter.js';
import { runCompressedNaive } from '../../src/sim/baseline/naive-compressed.js';
import { generate } from '../../src/sim/datasets/generate.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { Random } from '../../src/virtual/random.js';
import type { WireTraffic } from '../../test/host/transport/simulated-network.js';
import { DAY_MS, type DayCase, EPOCH_HOUR, HOUR_MS, traceOf } from './day-trace.js';
import { wireTrafficBy } from './day-wire.js';

/** The time from its start in which the bytes count as those of an epoch. */
const EPOCH_MS = 60_000;

/** Returns the seven banks of `npm start`, of which the fourth falsifies its records. */
export function bankBranches(): DayCase {
  const schema = parseSchema(JSON.parse(readFileSync('examples/bank-branches/schema.json', 'utf8')));
  const datasets = Object.values(readSnapshots()).map((rows) => Dataset.fromObjects(schema, rows));
  return { datasets, adversaries: new Map([[3, adversaries.falsify]]) };
}

/** Returns honest banks with the simulator's table, in which 1% of the keys have an error at one bank. */
export function generated(banks: number, records: number): DayCase {
  const honest = Array.from({ length: banks }, (_, bank) => bank);
  const options = { banks, records, honest, faults: maxFaults(banks), divergence: 0.01 };
  return { datasets: generate({ ...options, random: new Random(1) }).datasets };
}

/** Returns the bytes on the wire in the first two days, and those of each day's epoch. */
export async function daysOf(consortium: DayCase) {
  const epochAt = EPOCH_HOUR * HOUR_MS;
  const timesOfDay = [epochAt, epochAt + EPOCH_MS, DAY_MS];
  const trace = await traceOf(consortium, 2 * DAY_MS);
  const traffic = await wireTrafficBy(trace, [...timesOfDay, ...timesOfDay.map((time) => DAY_MS + time)]);
  const [beforeFirst = 0, afterFirst = 0, firstDay = 0, beforeSecond = 0, afterSecond = 0, bothDays = 0] =
    traffic.map(({ bytes }) => bytes);
  return {
    firstDay,
    secondDay: bothDays - firstDay,
    firstEpoch: afterFirst - beforeFirst,
    epoch: afterSecond - beforeSecond,
  };
}

/** Returns the traffic on the wire between two times before the first epoch, which no table affects. */
export async function idleTraffic(banks: number, fromMs: number, toMs: number): Promise<WireTraffic> {
  const [before, after] = await wireTrafficBy(await traceOf(generated(banks, 1), toMs), [fromMs, toMs]);
  return { bytes: after!.bytes - before!.bytes, packets: after!.packets - before!.packets };
}

/** Returns the bytes of the messages of one compressed broadcast, without any cost of its links. */
export function broadcastBytes({ datasets }: DayCase): number {
  const banks = datasets.length;
  const network = networkPreset('synchronous', { banks });
  return runCompressedNaive({ datasets, faults: maxFaults(banks), network, random: new Random(1) })!.bytes;
}

/** Returns the bytes of the second day's messages in a broadcast of compressed changes. */
export function changesBytes({ datasets }: DayCase): number {
  const counter = new ChangesCounter();
  counter.add(datasets);
  counter.add(datasets);
  return counter.count()!.compressed!;
}
