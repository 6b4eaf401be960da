import { describe, expect, it } from 'vitest';
import { allBut, DELTA, WatchedCluster } from './watched-cluster.js';

/** This bank misses the seal of epoch 0. */
const BEHIND = 2;
/** This bank is the one fault: it sends nothing in epoch 1. */
const SILENT = 3;
const AHEAD = [0, 1];
/** The messages from which a bank could learn the end of an epoch. */
const ENDINGS = ['seal', 'compact-seal', 'release', 'certificate'];

/** Seals epoch 0 everywhere but at the bank that is behind, and kills that one. */
async function sealWithoutIt(cluster: WatchedCluster): Promise<void> {
  cluster.passes = ({ to, message }) => to !== BEHIND || !ENDINGS.includes(message.type);
  await cluster.request(0);
  await cluster.sealed(0, allBut(BEHIND));
  cluster.kill([BEHIND]);
  expect(cluster.outputs(BEHIND, 'sealed')).toEqual([]);
  cluster.passes = ({ from }) => from !== SILENT;
}

describe('a bank that is exactly one epoch behind', () => {
  const cases: Record<string, (cluster: WatchedCluster) => Promise<unknown>> = {
    'still remember it': async () => {},
    'were closed since': async (cluster) => {
      await cluster.stop(AHEAD);
      await cluster.start(AHEAD);
    },
    'were killed in the next one': async (cluster) => {
      // The silent bank helps them through the start barrier, and no further.
      await cluster.request(1, allBut(BEHIND));
      await cluster.until(() => AHEAD.every((bank) => cluster.logged(bank, 'epoch begun').length === 2));
      await cluster.scheduler.advance(5 * DELTA);
      await cluster.start(AHEAD);
    },
  };
  for (const [what, happens] of Object.entries(cases)) {
    it(`finishes that epoch and the next if the banks that sealed it ${what}`, async () => {
      await using cluster = await new WatchedCluster().start();
      await sealWithoutIt(cluster);
      await happens(cluster);
      cluster.kill([SILENT]);

      await cluster.start([BEHIND]);
      await cluster.sealed(0, [BEHIND]);
      const sealed = await cluster.seal(1, allBut(SILENT));

      expect(sealed.map(({ inputs }) => inputs)).toEqual(sealed.map(() => allBut(SILENT)));
    });
  }
});
