import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { Random } from '../../../src/virtual/random.js';
import { IS_LONG } from '../../sweep.js';
import { BANKS, TableCluster } from './table-cluster.js';

const PERIOD_MS = 5000;
const MINUTE = 60_000;

describe('a change of manifest', () => {
  it('succeeds 20 times of 20 on a five-second schedule, with operators up to a minute apart', {
    tags: 'long',
    timeout: 600_000,
  }, async () => {
    const cluster = new TableCluster({ config: { epochs: { cron: `*/${PERIOD_MS / 1000} * * * * *` } } });
    const { scheduler } = cluster;
    const random = new Random(1).fork('operators');
    for (const bank of BANKS) cluster.node(bank).write('data.csv', 'k,v\n1,x\n');
    await cluster.start();
    for (let change = 0; change < 20; change++) {
      const next = cluster.prepareSuccessor({ rotate: [BANKS[change % BANKS.length]!] });
      // Each minute costs twelve epochs, so the short run spreads most consents over two periods only.
      const spreadMs = IS_LONG || change < 2 ? MINUTE : 2 * PERIOD_MS;
      const delays = [...BANKS].map(() => random.int(spreadMs));
      for (const [i, bank] of [...BANKS].entries())
        scheduler.after(delays[i]!, () => cluster.node(bank).consentTo(next));
      await scheduler.advance(delays.toSorted((a, b) => a - b)[2]!);
      const isInForce = (bank: string) =>
        cluster.node(bank).handle!.status().consortiumId === toHex(next.manifest.consortiumId);
      const quorumAt = scheduler.now;
      await cluster.until(BANKS, isInForce);
      // The predecessor may first have to seal its first epoch, and the epoch that has begun is finished.
      expect(scheduler.now - quorumAt).toBeLessThan(4 * PERIOD_MS);
    }
    expect(cluster.firstEpochs).toHaveLength(21);
    await cluster.until(BANKS, (bank) => cluster.about(bank, cluster.firstEpochs.at(-1)!));
    expect(cluster.errors).toEqual([]);
  });

  it('stays pending while epochs are sealed, and comes into force with the last consent that it needs', async () => {
    const cluster = new TableCluster();
    await cluster.start();
    cluster.propose('ab', { rotate: ['a'] });
    for (const epoch of [0, 1, 2]) await cluster.seal(epoch);
    expect(cluster.events).toContain('change of manifest pending');
    expect(cluster.firstEpochs).toEqual([0]);
    cluster.kill();
    await cluster.start();
    cluster.node('c').consentTo(cluster.generations[1]!);
    await cluster.switched(BANKS, 3);
    await cluster.seal(3);
  });
});
