import type { Dataset } from '../data/records/dataset.js';
import type { BarrierRecord } from '../protocol/local/epoch-record.js';
import type { Random } from '../protocol/local/random.js';
import type { BankProcess } from './bank-process.js';
import type { NetworkModel } from './network.js';
import { SILENT_NODE, World } from './world.js';

/** The time after which banks that have not met at the barrier are started without it, in Δ. */
const PATIENCE = 100;

/**
 * Takes banks through the start barrier of their next epoch, and returns its cost. The barrier has a network and a clock
 * of its own, so the epoch's figures do not depend on it. That network keeps messages in order, as a node's links do.
 * @param processes the process of each bank, or null if it does not take part
 */
export function gather(
  processes: readonly (BankProcess | null)[],
  datasets: readonly Dataset[],
  { unstable: _, ...model }: NetworkModel,
  random: Random,
): BarrierRecord {
  // Only the bank that handled the latest event can have passed the barrier since the event before.
  let latest = 0;
  const world = new World({
    nodes: processes.map((process) => process ?? SILENT_NODE),
    network: { ...model, partitions: [], loss: 0, duplicate: 0, reorder: 0 },
    random,
    label: () => 'status',
    onTrace: ({ to }) => {
      latest = to;
    },
  });
  const present = [...processes.keys()].filter((bank) => processes[bank]);
  const linkedTo = (bank: number) => present.filter((other) => other !== bank);
  for (const bank of present) processes[bank]!.enterBarrier(datasets[bank]!, linkedTo(bank), () => world.now);
  const waiting = new Set(present);
  let delays = 0;
  const until = (): boolean => {
    if (processes[latest]?.hasPassedBarrier && waiting.delete(latest))
      delays = Math.max(delays, world.depthOf(latest));
    return waiting.size === 0;
  };
  world.run({ until, maxTimeMs: PATIENCE * model.deltaMs, maxEvents: Number.POSITIVE_INFINITY });
  for (const bank of present) processes[bank]!.leaveBarrier();
  return { ...world.traffic.total, delays };
}
