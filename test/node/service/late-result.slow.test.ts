// The age of an export is judged by the time of the last seal, although the node may have written that much later.
import { describe, expect, it } from 'vitest';
import { at, EveningCluster } from './evening-cluster.js';

const killBeforeResult = (cluster: EveningCluster) =>
  cluster.killAt('d', (path) => /results.*000000/.test(path));

/** Ways to interrupt the bank d in an epoch that still compares its records. */
const INTERRUPTIONS: Record<string, (cluster: EveningCluster) => Promise<void>> = {
  async 'is killed before it writes the result'(cluster) {
    killBeforeResult(cluster);
  },
  async 'restarts early in the epoch'(cluster) {
    await cluster.until('d', () =>
      cluster.lines.some(({ bank, event }) => bank === 'd' && event === 'epoch begun'),
    );
    await cluster.start('d');
  },
  async 'is killed as soon as it has voted'(cluster) {
    let writes = 0;
    const hasBegun = () => cluster.lines.some(({ bank, event }) => bank === 'd' && event === 'epoch begun');
    cluster.killAt('d', (path) => hasBegun() && /from-0/.test(path) && ++writes === 4);
  },
};

describe.each(Object.entries(INTERRUPTIONS))('a bank that %s', (_, interrupt) => {
  /** Seals exports that come ten minutes after the scheduled time, and brings d back at a later time. */
  async function firstNight(returnAt: number, meanwhile = async (_cluster: EveningCluster) => {}) {
    const cluster = new EveningCluster();
    cluster.network.maxLatencyMs = 200;
    await cluster.start();
    await cluster.reach(at(1, 18, 30));
    await cluster.reach(at(1, 18, 40), 0);
    cluster.exportAt('abcd', 'first');
    await interrupt(cluster);
    expect(await cluster.inputsOf(0, 'abc')).toBe('abcd');

    await cluster.scheduler.advance(30_000);
    await meanwhile(cluster);
    await cluster.reach(returnAt);
    if (!cluster.node('d').isRunning) await cluster.start('d');
    await cluster.inputsOf(0);
    return cluster;
  }

  it('refuses the sealed export on the next night', async () => {
    const cluster = await firstNight(at(2, 12));
    cluster.exportAt('abc', 'second');
    await cluster.reach(at(2, 18, 30));
    expect(await cluster.inputsOf(1)).toBe('abc');
    expect(cluster.about('d', 1).readFailure).toContain('since the last seal');
  });

  it('offers an export that came after the seal, and before its own result', async () => {
    const cluster = await firstNight(at(2, 5, 30), async (cluster) => {
      await cluster.reach(at(2, 2, 30));
      cluster.exportAt('abcd', 'second');
    });
    await cluster.reach(at(2, 18, 30));
    expect(await cluster.inputsOf(1)).toBe('abcd');
  });
});
