// A bank that was left out advises a longer wait only if that could have helped.
import { expect, it } from 'vitest';
import { at, EveningCluster } from './evening-cluster.js';

/** Runs an epoch without d, and returns what d advises. `begin` returns the function that ends the trouble. */
async function adviceAfter(
  begin: (cluster: EveningCluster) => () => unknown,
  lastsMs: number,
): Promise<string> {
  const cluster = new EveningCluster();
  cluster.exportAt('abcd', 'first');
  await cluster.start();
  await cluster.reach(at(1, 18, 30) - 1000);
  const end = begin(cluster);
  expect(await cluster.inputsOf(0, 'abc')).toBe('abc');

  if (lastsMs > 0) await cluster.reach(at(1, 18, 30) + lastsMs);
  await end();
  await cluster.inputsOf(0);
  return String(cluster.lines.find(({ bank, event }) => bank === 'd' && event === 'not compared')!.advice);
}

it.each([
  [
    'down',
    (cluster: EveningCluster) => {
      cluster.kill('d');
      return () => cluster.start('d');
    },
  ],
  [
    'out of disk',
    (cluster: EveningCluster) => {
      const { computer } = cluster.node('d');
      computer.isDiskFull = true;
      return () => Object.assign(computer, { isDiskFull: false });
    },
  ],
])('a node that was %s names that, and no setting', async (_, begin) => {
  const advice = await adviceAfter(begin, 600_000);
  expect(advice).toMatch(/was down.*unable to write/);
  expect(advice).not.toMatch(/gatherMs|delta/);
});

it('a node whose link is too slow still advises raising Δ', async () => {
  const throttle = ({ network }: EveningCluster) => {
    network.setRate('d', { up: 1 });
    return () => network.setRate('d', {});
  };
  expect(await adviceAfter(throttle, 0)).toContain('--delta');
});
