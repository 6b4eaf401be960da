import { expect, it, onTestFinished } from 'vitest';
import type { LogFields } from '../../../src/node/service/logger.js';
import { Cluster, type ClusterOptions } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';

const cryptography = await loadCryptography();
const SCHEDULED_TIMES = 18;

interface Setting {
  /** The number of the four banks that run. */
  readonly banks?: number;
  /** The time by which each clock is ahead of the previous one. */
  readonly leadMs?: number;
  /** The bank whose warnings are returned. */
  readonly observer?: string;
  readonly gatherMs?: number;
  readonly delta?: number;
  readonly allowances?: number[];
  readonly records?: ClusterOptions['records'];
  /** Causes faults once the banks have started. */
  readonly disturb?: (cluster: Cluster) => unknown;
}

/** Runs banks on a schedule of ten seconds, and returns one bank's warnings and the status of the first. */
async function run(setting: Setting) {
  const { banks = 4, leadMs = 0, observer = 'a', gatherMs = 4000, allowances, records, disturb } = setting;
  const warnings: LogFields[] = [];
  const cluster = new Cluster({
    ...cryptography(),
    banks: [...'abcd'],
    terms: {
      schema: SCHEMA,
      parameters: { delta: setting.delta ?? 2000, statistics: 'none' },
      ...(allowances && { oprf: { allowances } }),
    },
    random: new Random(1),
    startTime: Date.UTC(2026, 0, 1),
    configOf: () => ({ epochs: { cron: '5-55/10 * * * * *', gatherMs } }),
    records: records ?? (() => [{ k: 1, v: 1 }]),
    onLog: (bank, _, event, fields) => {
      if (bank === observer && event === 'scheduled times missed') warnings.push(fields);
    },
  });
  onTestFinished(() => cluster.close());
  const nodes = [...cluster.nodes.values()].slice(0, banks);
  for (const [i, node] of nodes.entries()) {
    node.computer.clockOffset += i * leadMs;
    await node.start();
  }
  await disturb?.(cluster);
  await cluster.scheduler.advance(10_000 * SCHEDULED_TIMES + 2000 - cluster.scheduler.now);
  return { warnings, status: nodes[0]!.handle!.status() };
}

it('banks whose clocks agree seal at every scheduled time, and do not warn', async () => {
  const { warnings, status } = await run({});
  expect(status.epoch).toBe(SCHEDULED_TIMES);
  expect(warnings).toEqual([]);
});

it('a bare quorum whose clocks are a period apart keeps sealing, and reports the missed times with the offsets', async () => {
  const { warnings, status } = await run({ banks: 3, leadMs: 11_000 });
  expect(status.epoch).toBeGreaterThan(0);
  expect(status.problems).toEqual([]);
  expect(warnings[0]!.missed).toBe(2);
  // The last two times may still get an epoch.
  expect(status.epoch + Number(warnings.at(-1)!.missed)).toBe(SCHEDULED_TIMES - 2);
  expect(warnings[0]!.reason).toMatch(/clocks or schedules give different start times \(for \d+ s\)/);
  expect(warnings[0]!.reason).toMatch(/b \(.*offset \+11 s\), c \(.*offset \+22 s\), d \(not linked/);
});

/** Returns the longest cause of each warning, without its duration. */
const causes = (warnings: LogFields[]) => warnings.map(({ reason }) => `${reason}`.split(' (for ')[0]);

it('names the banks that were down, even if they are back before the warning is due', async () => {
  const { warnings } = await run({
    async disturb({ nodes, scheduler }) {
      const down = [nodes.get('c')!, nodes.get('d')!];
      for (const node of down) node.computer.crash('kill');
      await scheduler.advance(75_000);
      for (const node of down) await node.start();
    },
  });
  expect(warnings.length).toBe(2);
  for (const { reason } of warnings) expect(reason).toMatch(/^c and d are not linked \(for \d+ s\)\. The/);
});

it('names no bank first on a slow network, although some are ready later than others', async () => {
  const { warnings } = await run({
    gatherMs: 1,
    delta: 2500,
    disturb({ network }) {
      network.maxLatencyMs = 2400;
    },
  });
  expect(new Set(causes(warnings))).toEqual(new Set(['an epoch is under way']));
});

it('names the obstacle that a bank has had since the last warning, and no harmless offset of a clock', async () => {
  let isExportMissing = false;
  const { warnings } = await run({
    leadMs: 1500,
    gatherMs: 19_000,
    allowances: [100, 100, 100, 1],
    records(bank) {
      if (bank === 'd' && isExportMissing) throw new Error('no export');
      // Bank d never has the sealed rows, whose outputs would cost it nothing.
      return Array.from({ length: 5 }, (_, k) => ({ k, v: bank === 'd' ? 2 : 1 }));
    },
    async disturb({ scheduler }) {
      await scheduler.advance(40_000);
      isExportMissing = true;
    },
  });
  expect(causes(warnings)[0]).toBe('d has used up its OPRF budget');
  expect(causes(warnings).at(-1)).toMatch(/^d cannot offer its records/);
});

it('names a bank that the barrier does not wait for, and the leader does', async () => {
  const { warnings } = await run({
    gatherMs: 1,
    delta: 5000,
    allowances: [100, 100, 100, 1],
    records: (bank) => Array.from({ length: 5 }, (_, k) => ({ k, v: bank === 'd' ? 2 : 1 })),
  });
  expect(new Set(causes(warnings))).toEqual(new Set(['d has used up its OPRF budget']));
});
