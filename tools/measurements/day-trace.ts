/** Runs whole nodes as services on simulated computers, and records what they ask of their links. */

import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { loadSqlite } from '../../src/host/storage/sqlite.js';
import { TICK_MS } from '../../src/node/service/schedule.js';
import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { timeSource } from '../../src/system/time.js';
import { Cluster, type Generation, type SimulatedNode } from '../../src/testing/cluster.js';
import { memoisedSuite } from '../../src/virtual/memoised-suite.js';
import { Random } from '../../src/virtual/random.js';

const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
/** The hour of the daily epoch. The nodes start at midnight. */
export const EPOCH_HOUR = 18;
/** The interval of a node's ticks while no epoch is near. The real one would take hours to simulate. */
const IDLE_TICK_MS = MINUTE_MS;

/** The banks of a consortium, whose tables stay the same from day to day. */
export interface DayCase {
  readonly datasets: readonly Dataset[];
  /** The strategy of each Byzantine bank, by its index. */
  readonly adversaries?: ReadonlyMap<number, Adversary>;
}

/** A call that a node made to its links, at a time in milliseconds since the start. */
export type LinkCall = { readonly at: number; readonly from: number } & (
  | { readonly type: 'send'; readonly to: number; readonly length: number }
  | { readonly type: 'check' }
);

/** The calls of all nodes in their order, and the consortium whose links they concern. */
export interface Trace extends Pick<Generation, 'manifest' | 'secrets'> {
  readonly calls: readonly LinkCall[];
}

/**
 * Runs the nodes for so long, with default settings and one epoch a day.
 * @throws if an epoch is not sealed with every bank as an input
 */
export async function traceOf({ datasets, adversaries }: DayCase, durationMs: number): Promise<Trace> {
  loadSqlite();
  const banks = datasets.map((_, i) => `bank-${10 + i}`);
  const inputCounts: number[] = [];
  const cluster = new Cluster({
    banks,
    terms: { schema: datasets[0]!.schema, profile: 'shared' },
    suite: memoisedSuite(await loadSuite({ profile: 'shared' })),
    random: new Random(1),
    startTime: Date.UTC(2030, 0, 1),
    configOf: () => ({ epochs: { cron: `0 ${EPOCH_HOUR} * * *` } }),
    records: (bank) => datasets[banks.indexOf(bank)]!,
    onLog(bank, _, event, { inputs }) {
      if (bank === banks[0] && event === 'epoch sealed') inputCounts.push((inputs as string[]).length);
    },
  });

  const calls: LinkCall[] = [];
  try {
    for (const [index, node] of [...cluster.nodes.values()].entries()) {
      node.adversary = adversaries?.get(index) ?? null;
      recordCalls(node, index, calls);
      tickRarelyWhileIdle(node);
      await node.start();
    }
    await cluster.scheduler.advance(durationMs - cluster.scheduler.now);
  } finally {
    await cluster.close();
  }

  const epochs = Math.floor((durationMs - EPOCH_HOUR * HOUR_MS) / DAY_MS) + 1;
  if (inputCounts.length !== epochs || inputCounts.some((count) => count < banks.length)) {
    throw new Error(
      `${epochs} epochs of all banks were due, but the sealed ones had [${inputCounts}] inputs`,
    );
  }
  const { manifest, secrets } = cluster.generations[0]!;
  return { manifest, secrets, calls };
}

function recordCalls(node: SimulatedNode, from: number, calls: LinkCall[]): void {
  node.wrapLinks = (links, _, { scheduler }) => ({
    start: (receive) => links.start(receive),
    stop: () => links.stop(),
    status: () => links.status(),
    check: () => void calls.push({ type: 'check', at: scheduler.now, from }),
    send(to, bytes) {
      if (to !== from) calls.push({ type: 'send', at: scheduler.now, from, to, length: bytes.length });
      links.send(to, bytes);
    },
  });
}

/** Stretches the sleep between ticks, except around an epoch. A message still wakes the node at once. */
function tickRarelyWhileIdle(node: SimulatedNode): void {
  node.onBoot = (process) => {
    const clocks = process.enter(timeSource);
    const isIdle = (): boolean => {
      const { now } = process.scheduler;
      return now > MINUTE_MS && Math.abs((now % DAY_MS) - EPOCH_HOUR * HOUR_MS) > 2 * IDLE_TICK_MS;
    };
    process.substitute(timeSource, {
      ...clocks,
      startTimer: (ms, callback) =>
        clocks.startTimer(ms === TICK_MS && isIdle() ? IDLE_TICK_MS : ms, callback),
    });
  };
}
