import { expect, it, onTestFinished } from 'vitest';
import type { LogFields } from '../../../src/node/service/logger.js';
import { Random } from '../../../src/protocol/local/random.js';
import { Cluster } from '../../../src/testing/cluster.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';

const cryptography = await loadCryptography();
const SCHEDULED_TIMES = 18;

/** Runs some of four banks on a schedule of ten seconds. Each clock is `leadMs` ahead of the previous one. */
async function run(banks: number, leadMs: number) {
  const warnings: LogFields[] = [];
  const cluster = new Cluster({
    ...cryptography(),
    banks: [...'abcd'],
    terms: { schema: SCHEMA, parameters: { delta: 2000, statistics: 'none' } },
    random: new Random(1),
    startTime: Date.UTC(2026, 0, 1),
    configOf: () => ({ epochs: { cron: '5-55/10 * * * * *', gatherMs: 4000 } }),
    records: () => [{ k: 1, v: 1 }],
    onLog: (bank, _, event, fields) => {
      if (bank === 'a' && event === 'scheduled times missed') warnings.push(fields);
    },
  });
  onTestFinished(() => cluster.close());
  const nodes = [...cluster.nodes.values()].slice(0, banks);
  for (const [i, node] of nodes.entries()) {
    node.computer.clockOffset += i * leadMs;
    await node.start();
  }
  await cluster.scheduler.advance(10_000 * SCHEDULED_TIMES + 2000 - cluster.scheduler.now);
  return { warnings, status: nodes[0]!.handle!.status() };
}

it('banks whose clocks agree seal at every scheduled time, and do not warn', async () => {
  const { warnings, status } = await run(4, 0);
  expect(status.epoch).toBe(SCHEDULED_TIMES);
  expect(warnings).toEqual([]);
});

it('a bare quorum whose clocks are a period apart keeps sealing, and reports the missed times with the offsets', async () => {
  const { warnings, status } = await run(3, 11_000);
  expect(status.epoch).toBeGreaterThan(0);
  expect(status.problems).toEqual([]);
  expect(warnings[0]!.missed).toBe(2);
  // The last two times may still get an epoch.
  expect(status.epoch + Number(warnings.at(-1)!.missed)).toBe(SCHEDULED_TIMES - 2);
  expect(warnings[0]!.reason).toMatch(/b \(.*offset \+11 s\), c \(.*offset \+22 s\), d \(not linked/);
});

it('names the banks that are down before it blames the clocks', async () => {
  const { warnings } = await run(2, 0);
  expect(warnings[0]!.reason).toMatch(/^c is not linked; d is not linked; otherwise compare the clocks/);
});
