import { expect, it, onTestFinished, vi } from 'vitest';
import { progressAfter } from '../../../src/extensions/temporal/progress.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { PartitionedConsortium } from '../../cli/commands/partitioned-consortium.js';

const TIMEOUT_MS = 180_000;

it('a bank that corrects the cut before the others is told to keep its run', {
  timeout: TIMEOUT_MS,
}, async () => {
  const others = ['south', 'east', 'west'];
  const consortium = new PartitionedConsortium(['north', ...others], { profile: 'shared', partitions: 2 });
  onTestFinished(() => consortium.remove());
  await consortium.setUp({ absence: 'vote', key: ['id'], fields: { id: { type: 'integer' } } });
  /** Starts a node of partition 0, and waits until it has refused its export. */
  async function startUntilRefused(bank: string) {
    const refusals: LogFields[] = [];
    const write = (fields: LogFields, event: string) => {
      if (event === 'records unreadable') refusals.push(fields);
    };
    const node = await consortium.start(bank, 0, 0, { debug: write, info: write, warn: write, error: write });
    onTestFinished(() => node.close({ force: true }));
    const fields = await vi.waitUntil(() => refusals[0], TIMEOUT_MS);
    const shown = progressAfter(
      { state: 'reading' },
      { level: 'error', event: 'records unreadable', fields },
    );
    return { node, logged: fields.reason, shown: shown.reason };
  }

  await consortium.takeCut();
  for (const bank of consortium.banks) consortium.write(`${bank}.csv`, 'id\n1\n');
  const early = await Promise.all(others.map(startUntilRefused));
  for (const { logged } of early) expect(logged).toMatch(/has changed since the cut .* cancel this workflow/);

  await consortium.takeCut();
  const north = await startUntilRefused('north');
  for (const text of [north.logged, north.shown]) {
    expect(text).toMatch(/other banks .* earlier cut .* Keep this run/);
    expect(text).not.toContain('cancel');
  }

  await Promise.all(early.map(({ node }) => node.close({ force: true })));
  await Promise.all([consortium.seal(0, 0, others), north.node.closed]);
  const seal = JSON.parse(consortium.text('north/partitions/0/results/000000/seal.json'));
  expect(seal.inputs).toHaveLength(4);
});
